// Selects between two floats, of which one is later the argument of a call.
#include <math.h>
#include <stdio.h>

int main(void) {
  double net;
  int exempt;
  scanf("%lf %d", &net, &exempt);
  double gross = round(net * 1.19);
  double due = exempt ? net : gross;
  printf("%g %g", due, log(net));
}

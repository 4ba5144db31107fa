// Reloads an operand of a vector instruction after a call, in one arm of a condition.
#include <stdio.h>
#include <wasm_simd128.h>

volatile int noted;
v128_t in[3] = {{2, 4, 8, 16}, {64, 64, 64, 64}, {0, -1, 0, -1}}, out[2];

__attribute__((noinline)) void note(int mode) { noted = mode; }

__attribute__((noinline)) void apply(int mode) {
  v128_t x = in[0];
  if (mode < 3) {
    note(mode);
    out[0] = mode ? wasm_v128_bitselect(in[1], x, in[2]) : x;
  }
  out[1] = x;
}

int main(void) {
  int mode;
  scanf("%d", &mode);
  if (mode > 9) in[mode % 3] = out[0];
  apply(mode);
  printf("%d %d", out[0][0], out[0][1]);
}

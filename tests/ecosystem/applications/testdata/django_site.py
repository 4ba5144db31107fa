"""A Django project with the admin site. It keeps its data in the working directory, and listens on argv[1].

With a further argument, it redirects to https, unless a load balancer says that the client has used that.
"""

import sys
from pathlib import Path

import django
from django.conf import settings

settings.configure(
    DEBUG=True,  # error pages then state their cause
    SECRET_KEY="test-key",
    ROOT_URLCONF=__name__,
    STATIC_URL="/static/",
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "site.db"}},
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],  # the default is slow on purpose
    INSTALLED_APPS=[f"django.contrib.{app}" for app in ("admin", "auth", "contenttypes", "messages", "sessions")],
    ALLOWED_HOSTS=["127.0.0.1", "localhost", "shop.example.com"],
    SECURE_SSL_REDIRECT=len(sys.argv) > 2,
    SECURE_PROXY_SSL_HEADER=("HTTP_X_FORWARDED_PROTO", "https"),
    MIDDLEWARE=["django.middleware.security.SecurityMiddleware"] * (len(sys.argv) > 2) + [
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.common.CommonMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
    ],
    TEMPLATES=[{
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": [
            "django.template.context_processors.request",
            "django.contrib.auth.context_processors.auth",
            "django.contrib.messages.context_processors.messages",
        ]},
    }],
)
django.setup()

from django.contrib import admin
from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import Group, User
from django.core.management import call_command
from django.http import FileResponse, HttpResponse
from django.shortcuts import redirect
from django.urls import path
from django.views.decorators.cache import cache_control
from django.views.decorators.vary import vary_on_headers


def home(request):
    groups = [group.name for group in Group.objects.all()]
    return HttpResponse(f"Hello, {request.user}. Groups: {groups}", content_type="text/plain")


@cache_control(max_age=600)
def about(request):
    return HttpResponse(f"This is {request.build_absolute_uri()}", content_type="text/plain")


@cache_control(max_age=1, stale_if_error=3600)
@vary_on_headers("Accept-Language")
def news(request):
    return HttpResponse(f"News in {request.headers['Accept-Language']}", content_type="text/plain")


@login_required
def upload(request):
    Path("report.bin").write_bytes(request.FILES["file"].read())
    return redirect("/files/report.bin")


@cache_control(max_age=600)
def download(request):
    return FileResponse(open("report.bin", "rb"))


urlpatterns = [
    path("", home),
    path("about", about),
    path("news", news),
    path("upload", upload),
    path("files/report.bin", download),
    path("admin/", admin.site.urls),
]

call_command("migrate", verbosity=0)
User.objects.create_superuser("ada", password="test-password")
call_command("runserver", sys.argv[1], use_reloader=False)

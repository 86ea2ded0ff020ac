"""Lets Django make its tables and users in the SQLite file that the argument names. Each user is
named after its hasher, and has the password "sesame". Needs Debian's Python."""
import sys

import django
from django.conf import settings
from django.core.management import call_command

HASHERS = ["PBKDF2", "PBKDF2SHA1", "Argon2", "BCryptSHA256", "BCrypt"]


def make_users(file):
    settings.configure(
        INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"], SECRET_KEY="none",
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": file}},
        PASSWORD_HASHERS=[f"django.contrib.auth.hashers.{one}PasswordHasher" for one in HASHERS])
    django.setup()
    from django.contrib.auth import hashers, models
    call_command("migrate", verbosity=0)
    for one in hashers.get_hashers():
        models.User.objects.create(username=one.algorithm,
                                   password=hashers.make_password("sesame", hasher=one.algorithm))
    models.User.objects.create_superuser("admin", password="sesame")
    models.User.objects.create_user("inactive", password="sesame", is_active=False)
    models.User.objects.create_user("unusable")


if __name__ == "__main__":
    make_users(sys.argv[1])

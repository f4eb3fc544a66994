"""The settings under which suites.py runs Django's tests. PGHOST, PGPORT and PGUSER name the server."""
from django.db.backends.postgresql.features import DatabaseFeatures  # type: ignore

# Cairn refuses deferrable unique constraints. One model with them would keep all tests of its app from running, so they
# are turned off for both servers.
DatabaseFeatures.supports_deferrable_unique_constraints = False

DATABASES = {alias: {"ENGINE": "django.db.backends.postgresql", "NAME": alias,
                     "OPTIONS": {"options": r"-c default_transaction_isolation=read\ committed"}}
             for alias in ("default", "other")}
SECRET_KEY = "for tests only"
PASSWORD_HASHERS = ["django.contrib.auth.hashers.MD5PasswordHasher"]
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
TEST_RUNNER = "django_runner.Runner"

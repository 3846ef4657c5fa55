import os

from celery import Celery
from django.conf import settings
from django.core import management, wsgi
from django.http import HttpResponse
from django.urls import path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="example",
                   INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"],
                   DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "/data/db"}})
application = wsgi.get_wsgi_application()
celery = Celery(broker="redis://redis")
from django.contrib.auth.models import Group  # noqa: E402


@celery.task
def add(name):
    Group.objects.get_or_create(name=name)


def index(request):
    if request.method == "POST":
        add.delay(request.body.decode())
    names = Group.objects.order_by("name").values_list("name", flat=True)
    return HttpResponse(" ".join([os.environ["GREETING"], os.environ["VERSION"], *names]))


urlpatterns = [path("", index)]
if __name__ == "__main__":
    management.execute_from_command_line()

FROM registry.test/base:1
COPY code /code

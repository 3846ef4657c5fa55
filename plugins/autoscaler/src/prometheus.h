// Queries a Prometheus server over its HTTP API.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "metrics_server.h"

namespace swarm::autoscaler {

// The series' label with a task's id, as cAdvisor names it.
inline constexpr std::string_view kTaskLabel = "container_label_com_docker_swarm_task_id";

// Parses a server's answer to a query. Returns InvalidArgument if the server rejects the query, and
// Unavailable if the query timed out or the answer is not from Prometheus.
Result<Answer> ReadAnswer(int http_status, std::string_view body);

// Returns InvalidArgument unless `url` is an HTTP or HTTPS URL.
Status CheckUrl(std::string_view url);
// Returns the URL without its password.
std::string UrlToShow(std::string_view url);

struct PrometheusOptions {
  std::string url;   // "http://prometheus:9090"
  Duration timeout;  // of one query
  Duration window;   // older samples are ignored
};
std::unique_ptr<MetricsServer> MakePrometheus(Runtime& runtime, PrometheusOptions options);

}  // namespace swarm::autoscaler

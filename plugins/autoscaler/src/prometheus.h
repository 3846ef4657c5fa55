// Numbers from a Prometheus server, over its HTTP API.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "metrics_server.h"

namespace swarm::autoscaler {

// The series' label with a task's id, as cAdvisor names it.
inline constexpr std::string_view kTaskLabel = "container_label_com_docker_swarm_task_id";

// What a server answered to a query. InvalidArgument: it says what is wrong with the query.
// Unavailable: the query took too long, or this is no answer of Prometheus.
Result<Answer> ReadAnswer(int http_status, std::string_view body);

// InvalidArgument unless it is a URL of HTTP.
Status CheckUrl(std::string_view url);
// Without the password that it may contain.
std::string UrlToShow(std::string_view url);

struct PrometheusOptions {
  std::string url;   // "http://prometheus:9090"
  Duration timeout;  // of one query
  Duration window;   // older numbers do not count
};
std::unique_ptr<MetricsServer> MakePrometheus(Runtime& runtime, PrometheusOptions options);

}  // namespace swarm::autoscaler

#include "monitoring.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/log.h"
#include "runtime/production.h"

namespace swarm::daemon {
namespace {

using http::Exchange;
using Request = http::ServerRequest;
using Page = http::Response;

// Callbacks of shared loops take microseconds. A callback that takes this long is considered stuck.
constexpr Duration kStuckCallbackTime = std::chrono::seconds(10);
constexpr Duration kListenRetryDelay = std::chrono::seconds(10);

constexpr std::string_view kPages =
    "/metrics  metrics in Prometheus' text format\n"
    "/healthz  200 if the program works, 503 if a part of it is stuck\n"
    "/readyz   200 if the node can do its job, 503 with the reason if not\n";
constexpr std::string_view kDebugPages =
    "/loops    what each loop is doing, as JSON\n"
    "/log      log levels, as JSON. PUT /log?level=debug changes all of them,\n"
    "          PUT /log?module=raft&level=debug one, and level=default resets it\n";

Page Text(int status, std::string text) { return {status, std::move(text) + "\n"}; }

Page JsonPage(std::string text) { return {200, std::move(text), "application/json"}; }

bool Reads(const Request& request) { return request.method == "GET" || request.method == "HEAD"; }

const char* KindName(LoopKind kind) {
  switch (kind) {
    case LoopKind::kShared:
      return "shared";
    case LoopKind::kBlocking:
      return "blocking";
    case LoopKind::kThread:
      break;
  }
  return "thread";
}

double Seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

// The listener for one address. If it cannot listen, it retries later: the address may come up
// after the program starts, or another program may still hold it.
class Monitoring::PageListener {
 public:
  PageListener(Runtime& runtime, const char* key, std::string address, Logger logger,
               decltype(http::ServerOptions::handler) handler)
      : key_(key),
        address_(std::move(address)),
        logger_(std::move(logger)),
        server_(runtime, {.name = key, .handler = std::move(handler), .logger = logger_}),
        loop_(runtime.NewLoop(key, LoopKind::kBlocking)) {
    loop_->Post([this] { Listen(); });
  }
  ~PageListener() {
    loop_->Stop();
    server_.Stop();
  }

 private:
  void Listen() {
    const Result<std::string> bound = server_.Listen(address_);
    if (bound.ok()) {
      listen_fault_.reset();
      return logger_.Info("serving the monitoring endpoints", {{"key", key_}, {"address", *bound}});
    }
    if (!listen_fault_) {
      listen_fault_ =
          logger_.Raise("the monitoring endpoints are not served yet; retrying",
                        {{"key", key_}, {"error", bound.status().message()}}, LogLevel::kError);
    }
    retry_timer_ = loop_->After(kListenRetryDelay, [this] { Listen(); });
  }

  const std::string key_;
  const std::string address_;
  const Logger logger_;
  RaisedFault listen_fault_;
  std::unique_ptr<Timer> retry_timer_;
  http::Server server_;
  const std::unique_ptr<Loop> loop_;
};

Monitoring::Monitoring(const config::NodeConfig::Listen& listen, Runtime& runtime, Logger logger,
                       LogLevels& levels)
    : runtime_(runtime), logger_(std::move(logger)), levels_(levels), registry_(logger_) {
  registry_.AddSource([this](metrics::Families& families) { AddLoopMetrics(families); });
  registry_.AddSource(metrics::AddProcessNumbers);
  const auto open = [this](const char* key, const std::string& address, bool debug) {
    return std::make_unique<PageListener>(
        runtime_, key, address, logger_,
        [this, debug](const std::shared_ptr<Exchange>& exchange) { Answer(exchange, debug); });
  };
  if (!listen.metrics.empty()) metrics_listener_ = open("listen.metrics", listen.metrics, false);
  if (listen.debug.empty()) return;
  if (http::IsLoopback(listen.debug)) {
    debug_listener_ = open("listen.debug", listen.debug, true);
  } else {
    // The node starts anyway, because earlier releases accepted such an address and ignored it.
    logger_.Error(
        "the debug endpoints are not served: anybody who reaches them can change this node, so "
        "they need a loopback address such as 127.0.0.1:6060",
        {{"key", "listen.debug"}, {"address", listen.debug}});
  }
}

Monitoring::~Monitoring() = default;

Metrics& Monitoring::metrics() {
  return metrics_listener_ || debug_listener_ ? static_cast<Metrics&>(registry_) : NoMetrics();
}

void Monitoring::SetNode(CheckReady check) {
  const std::lock_guard lock(mutex_);
  check_ = std::move(check);
}

void Monitoring::Answer(const std::shared_ptr<Exchange>& exchange, bool debug) {
  const Request& request = exchange->request();
  // The debug pages have no authentication, so refuse requests that a web page makes through a
  // local browser.
  if (debug && (http::IsCrossSite(request) || !http::IsLoopback(request.Header("host")))) {
    return exchange->Reply(Text(403, "these pages are for programs on this machine"));
  }
  if (request.path == "/readyz" && Reads(request)) return Ready(exchange);
  exchange->Reply(Find(request, debug));
}

Page Monitoring::Find(const Request& request, bool debug) {
  if (debug && request.path == "/log") return Levels(request);
  if (!Reads(request)) return Text(405, request.method + " is not possible here");
  if (request.path == "/metrics")
    return {200, registry_.Text(), "text/plain; version=0.0.4; charset=utf-8"};
  if (request.path == "/healthz") return Health();
  if (debug && request.path == "/loops") return Loops();
  const std::string pages = std::string(kPages) + std::string(debug ? kDebugPages : "");
  if (request.path == "/") return {200, pages};
  return {404, "there is no page " + request.path + "; the available pages are:\n" + pages};
}

void Monitoring::Ready(const std::shared_ptr<Exchange>& exchange) {
  const std::lock_guard lock(mutex_);
  if (!check_) return exchange->Reply(Text(503, "this node is starting"));
  check_([exchange](const Status& status) {
    exchange->Reply(status.ok() ? Text(200, "ok") : Text(503, status.message()));
  });
}

Page Monitoring::Health() const {
  std::string stuck;
  for (const LoopLoad& loop : LoadOfLoops(runtime_)) {
    // Only shared loops are checked. Other loops may block on files or serve sockets.
    if (loop.kind != LoopKind::kShared || loop.busy < kStuckCallbackTime) continue;
    stuck += "the loop " + loop.name + " has been busy with one callback for " +
             std::to_string(loop.busy / std::chrono::seconds(1)) + " s\n";
  }
  return stuck.empty() ? Text(200, "ok") : Page{503, stuck};
}

Page Monitoring::Loops() const {
  std::vector<LoopLoad> loops = LoadOfLoops(runtime_);
  std::sort(loops.begin(), loops.end(), [](const LoopLoad& a, const LoopLoad& b) {
    return std::pair(-a.busy, a.name) < std::pair(-b.busy, b.name);
  });
  std::string out = "[";
  for (const LoopLoad& loop : loops) {
    const nlohmann::json line = {{"name", loop.name},
                                 {"kind", KindName(loop.kind)},
                                 {"waiting", loop.waiting},
                                 {"busy_ms", loop.busy / std::chrono::milliseconds(1)}};
    out += (out.size() > 1 ? ",\n " : "") + base::WriteJson(line);
  }
  return JsonPage(out + "]\n");
}

Page Monitoring::Levels(const Request& request) {
  if (request.method == "PUT") {
    const std::string module(request.Query("module"));
    if (module.empty() && request.query.contains("module")) {
      return Text(400, "module is empty: name one, or leave it out to change all");
    }
    const std::string_view wanted = request.Query("level");
    const bool reset = wanted == "default" && !module.empty();
    const Result<LogLevel> level =
        reset ? Result<LogLevel>(LogLevel::kInfo) : ParseLogLevel(wanted);
    if (!level.ok()) return Text(400, "level: " + level.status().message());
    if (module.empty()) {
      levels_.Set(*level);
    } else if (const Status set =
                   levels_.SetFor(module, reset ? std::nullopt : std::optional(*level));
               !set.ok()) {
      return Text(404, set.message());
    }
    logger_.Info("the log's level was changed", {{"level", std::string(wanted)}, {"of", module}});
  } else if (!Reads(request)) {
    return Text(405, "change levels with PUT");
  }
  nlohmann::json modules = nlohmann::json::object();
  for (const LogLevels::Module& module : levels_.modules())
    modules[module.name] = LogLevelName(module.level);
  const nlohmann::json all = {{"level", LogLevelName(levels_.level())}, {"modules", modules}};
  return JsonPage(base::WriteJson(all, 2) + "\n");
}

// Many loops may share a name. For each name, this reports the number of loops, the sum of their
// waiting callbacks, and the longest busy time among the shared loops.
void Monitoring::AddLoopMetrics(metrics::Families& families) const {
  struct Sum {
    double loops = 0;
    double waiting = 0;
    Duration busy{};
  };
  std::map<std::string, Sum> sums;
  for (const LoopLoad& loop : LoadOfLoops(runtime_)) {
    Sum& sum = sums[loop.name];
    ++sum.loops;
    sum.waiting += static_cast<double>(loop.waiting);
    if (loop.kind == LoopKind::kShared) sum.busy = std::max(sum.busy, loop.busy);
  }
  using prometheus::MetricType;
  prometheus::MetricFamily loops{"swarm_loops", "Loops of this process", MetricType::Gauge, {}};
  prometheus::MetricFamily waiting{
      "swarm_loop_waiting_callbacks", "Callbacks that wait for their loop", MetricType::Gauge, {}};
  prometheus::MetricFamily busy{"swarm_loop_busy_seconds",
                                "How long a loop has been running its current callback",
                                MetricType::Gauge,
                                {}};
  for (const auto& [name, sum] : sums) {
    const auto add = [&loop = name](prometheus::MetricFamily& family, double value) {
      prometheus::ClientMetric metric;
      metric.label = {{"loop", loop}};
      metric.gauge.value = value;
      family.metric.push_back(std::move(metric));
    };
    add(loops, sum.loops);
    add(waiting, sum.waiting);
    add(busy, Seconds(sum.busy));
  }
  for (auto* family : {&loops, &waiting, &busy}) families.push_back(std::move(*family));
}

}  // namespace swarm::daemon

#include "registry/transport.h"

#include <mutex>
#include <utility>

namespace swarm::registry {
namespace {

// Creates the real transport at the first request, because most nodes never contact a registry.
class LazyTransport final : public http::Transport {
 public:
  LazyTransport(Runtime& runtime, http::Options options)
      : runtime_(runtime), options_(std::move(options)) {}

  void Send(http::Request request, Function<void(Result<http::Reply>)> done) override {
    std::call_once(made_, [this] { transport_ = http::MakeTransport(runtime_, options_); });
    transport_->Send(std::move(request), std::move(done));
  }

 private:
  Runtime& runtime_;
  const http::Options options_;
  std::once_flag made_;
  std::unique_ptr<http::Transport> transport_;
};

}  // namespace

Result<std::string> ReadAuthorities(FileSystem& files, const std::vector<std::string>& paths) {
  std::string out;
  for (const std::string& path : paths) {
    SWARM_ASSIGN_OR_RETURN(const std::string pem, ReadFile(files, path));
    if (!pem.contains("-----BEGIN CERTIFICATE-----")) {
      return Status(Code::kInvalidArgument, path + " holds no certificate in PEM");
    }
    out.append(pem).append("\n");
  }
  return out;
}

std::string ReadAuthorities(FileSystem& files, const std::string& path, const Logger& logger) {
  if (path.empty()) return "";
  Result<std::string> pem = ReadAuthorities(files, std::vector{path});
  if (pem.ok()) return *std::move(pem);
  logger.Warn("only the system's CAs are trusted for registries; correct the file and restart",
              {{"error", pem.status().message()}});
  return "";
}

std::unique_ptr<http::Transport> MakeTransport(Runtime& runtime, Duration timeout,
                                               std::string authorities, std::size_t connections) {
  http::Options options;
  options.name = "registries";
  options.timeout = timeout;
  options.more_authorities = std::move(authorities);
  options.most_at_once = connections;
  return std::make_unique<LazyTransport>(runtime, std::move(options));
}

}  // namespace swarm::registry

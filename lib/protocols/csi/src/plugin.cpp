#include "csi/plugin.h"

#include "text/utf8.h"

namespace swarm::csi {
namespace {

constexpr std::size_t kLongestError = 1000;
constexpr std::size_t kLargestAnswer = std::size_t{1} << 20;
constexpr std::string_view kUnix = "unix://";

Status ToStorableError(const Status& error) {
  std::string message = text::Repaired(std::string_view(error.message()).substr(0, kLongestError));
  if (error.code() == Code::kDeadlineExceeded) {
    message += "; raise csi_timeout if the plugin needs more time";
  }
  return {error.code(), std::move(message)};
}

}  // namespace

Result<std::string> AddressOf(const std::string& socket) {
  const std::string address = socket.starts_with(kUnix) ? socket : std::string(kUnix) + socket;
  if (address.substr(kUnix.size()).starts_with('/')) return address;
  return Status(Code::kInvalidArgument,
                "\"" + socket + "\" is not the absolute path of a plugin's socket");
}

Result<PluginPtr> Plugin::At(Network& network, const std::string& socket, Duration timeout) {
  SWARM_ASSIGN_OR_RETURN(const std::string address, AddressOf(socket));
  DialOptions options;
  options.plaintext = true;
  options.max_receive_bytes = kLargestAnswer;
  SWARM_ASSIGN_OR_RETURN(auto channel, network.Dial(address, std::move(options)));
  return std::make_shared<Plugin>(std::move(channel), timeout);
}

void Plugin::Send(std::string_view path, std::string request,
                  Function<void(Result<std::string>)> done) {
  CallOptions options;
  options.timeout = timeout_;
  channel_->Call(path, std::move(options), Payload::FromBytes(std::move(request)),
                 [done = std::move(done)](Result<Payload> reply) mutable {
                   if (!reply.ok()) return done(ToStorableError(reply.status()));
                   done(reply->Bytes());
                 });
}

}  // namespace swarm::csi

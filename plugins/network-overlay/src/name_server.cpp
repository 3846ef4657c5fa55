#include "name_server.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>
#include <random>
#include <unordered_map>
#include <utility>

#include "dns/message.h"
#include "name_forwarder.h"
#include "name_listener.h"
#include "shares.h"

namespace swarm::network_overlay {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

// TTLs. A virtual IP lasts as long as its service, but a task's address may be gone at any time.
constexpr std::uint32_t kVirtualIpTtl = 600;
constexpr std::uint32_t kTaskTtl = 1;
// The largest answer over UDP. Enough for any client, while avoiding heavily fragmented packets.
constexpr std::size_t kLargestUdpAnswer = 4096;
constexpr std::size_t kForwardedAtOnce = 1024;
constexpr std::size_t kForwardedOfOneTask = 256;
constexpr std::size_t kLongestResolvConf = 64 << 10;
// The receive buffer for queries that queue up while many tasks start. The default is smaller.
constexpr int kUdpReceiveBufferBytes = 1 << 20;
constexpr auto kBetweenWarnings = std::chrono::minutes(1);

class Server final : public NameServer {
 public:
  Server(const Clock& clock, Logger log, NameServerOptions options)
      : log_(std::move(log)),
        clock_(clock),
        resolv_conf_(options.resolv_conf),
        forwarder_(io_, std::move(options)),
        handler_([this](NameQuery query) { Answer(std::move(query)); }) {}

  asio::io_context& io() override { return io_; }

  void Listen(Sockets sockets) override {
    udp::socket by_udp(io_);
    tcp::acceptor by_tcp(io_);
    TakeOver(by_udp, udp::v4(), sockets.udp);
    TakeOver(by_tcp, tcp::v4(), sockets.tcp);
    asio::post(io_, [this, by_udp = std::move(by_udp), by_tcp = std::move(by_tcp)]() mutable {
      for (const auto& listener : listeners_) listener->Close();
      listeners_.clear();
      if (by_udp.is_open()) listeners_.push_back(ListenByUdp(std::move(by_udp), handler_));
      if (by_tcp.is_open()) {
        listeners_.push_back(ListenByTcp(std::move(by_tcp), clock_, log_, handler_));
      }
    });
  }

  void Change(Function<void(Names&)> change) override {
    asio::post(io_, [this, change = std::move(change)]() mutable { change(names_); });
  }
  void SetAsker(const std::string& gateway_address, Asker asker) override {
    asio::post(io_, [this, gateway_address, asker = std::move(asker)]() mutable {
      askers_.insert_or_assign(gateway_address, std::move(asker));
    });
  }
  void RemoveAsker(const std::string& gateway_address) override {
    asio::post(io_, [this, gateway_address] { askers_.erase(gateway_address); });
  }
  void SetIncomplete(bool incomplete) override {
    asio::post(io_, [this, incomplete] { incomplete_ = incomplete; });
  }

 private:
  template <class Socket, class Protocol>
  void TakeOver(Socket& socket, Protocol protocol, int fd) {
    error_code error;
    if (fd >= 0) socket.assign(protocol, fd, error);
    if (!error) return;
    close(fd);
    log_.Error("The name server cannot use its socket", {{"error", error.message()}});
  }

  // Everything below runs on the thread that runs `io_`.
  void Answer(NameQuery query);
  // Returns nothing if the query should be forwarded.
  std::optional<dns::Reply> Find(const Asker& asker, const dns::Question& question);
  void Forward(const Asker& asker, const dns::Head& head, NameQuery query, std::size_t limit);
  std::vector<std::string> HostServers();
  void WarnOfTooMany(const std::string& asker);

  const Logger log_;
  const Clock& clock_;
  std::minstd_rand random_;  // only for the order of addresses
  const std::string resolv_conf_;
  asio::io_context io_{1};
  const asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  NameForwarder forwarder_;
  Shares forwarded_{kForwardedAtOnce, kForwardedOfOneTask};
  const NameHandler handler_;
  std::vector<std::shared_ptr<NameListener>> listeners_;
  Names names_;
  std::unordered_map<std::string, Asker> askers_;  // by the task's gateway address
  bool incomplete_ = false;
  std::optional<SteadyTime> warned_;
};

void Server::Answer(NameQuery query) {
  const auto head = dns::ReadHead(query.message);
  // Ignore responses, or two servers could answer each other for ever.
  if (!head || head->is_answer) return;
  const std::size_t limit =
      query.by_tcp ? dns::kLargestMessage
                   : std::min(head->udp_limit.value_or(dns::kSmallestUdpLimit), kLargestUdpAnswer);
  const auto reply = [&](const dns::Reply& text) { query.answer(dns::Write(*head, text, limit)); };
  const auto asker = askers_.find(query.asker);
  if (asker == askers_.end()) return reply({dns::Outcome::kRefused, {}});
  if (head->operation != 0) return reply({dns::Outcome::kNotImplemented, {}});
  if (!head->question) return reply({dns::Outcome::kMalformed, {}});
  if (const auto found = Find(asker->second, *head->question)) return reply(*found);
  if (!asker->second.outside && asker->second.servers.empty()) {
    return reply({incomplete_ ? dns::Outcome::kFailed : dns::Outcome::kNoSuchName, {}});
  }
  Forward(asker->second, *head, std::move(query), limit);
}

std::optional<dns::Reply> Server::Find(const Asker& asker, const dns::Question& question) {
  if (question.family != dns::kInternet || question.type == dns::Type::kService) {
    return std::nullopt;
  }
  dns::Reply reply;
  if (question.type == dns::Type::kPointer) {
    const auto address = dns::AddressInPointer(question.name);
    if (!address) return std::nullopt;
    const NameAnswer found = names_.FindAddress(asker.networks, *address);
    if (!found.known) return std::nullopt;
    if (auto record = dns::PointerRecord(found.pointer, kTaskTtl)) {
      reply.records.push_back(std::move(*record));
    }
    return reply;
  }
  NameAnswer found = names_.Find(asker.networks, question.name, asker.stack, asker.own_names);
  if (!found.known) return std::nullopt;
  // Many clients take the first address, so shuffle to spread them over the tasks.
  std::shuffle(found.addresses.begin(), found.addresses.end(), random_);
  for (const std::string& address : found.addresses) {
    auto record = dns::AddressRecord(address, found.changes_soon ? kTaskTtl : kVirtualIpTtl);
    if (record && record->type == question.type) reply.records.push_back(std::move(*record));
  }
  return reply;
}

void Server::Forward(const Asker& asker, const dns::Head& head, NameQuery query,
                     std::size_t limit) {
  auto place = forwarded_.Take(query.asker);
  if (place == nullptr) {
    WarnOfTooMany(query.asker);
    return query.answer(dns::Write(head, {dns::Outcome::kFailed, {}}, limit));
  }
  const bool own = !asker.servers.empty();
  ForwardedQuestion question{std::move(query.message), *head.question,
                             own ? asker.servers : HostServers(), query.by_tcp,
                             own ? asker.space : NamespacePath()};
  const bool may_be_ours = incomplete_ && !asker.networks.empty();
  // The client may accept longer answers over UDP than this server generates itself.
  const std::size_t longest = std::max(limit, head.udp_limit.value_or(0));
  forwarder_.Ask(
      std::move(question), [head, longest, may_be_ours, place = std::move(place),
                            reply = std::move(query.answer)](std::string answer) mutable {
        if (answer.empty() ||
            (may_be_ours && dns::ReadHead(answer)->outcome == dns::Outcome::kNoSuchName)) {
          return reply(dns::Write(head, {dns::Outcome::kFailed, {}}));
        }
        if (answer.size() > longest) return reply(dns::Write(head, {dns::Outcome::kOk, {}, true}));
        reply(std::move(answer));
      });
}

std::vector<std::string> Server::HostServers() {
  std::ifstream file(resolv_conf_);
  std::string text(kLongestResolvConf, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  return ReadNameServers(text);
}

void Server::WarnOfTooMany(const std::string& asker) {
  const SteadyTime now = clock_.SteadyNow();
  if (warned_ && now - *warned_ < kBetweenWarnings) return;
  warned_ = now;
  log_.Warn("A task sends more DNS queries at once than can be forwarded to other servers",
            {{"task.address", asker}});
}

// Returns -1 and sets errno on failure.
int BindSocket(int type, const sockaddr_in& to) {
  const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  const int yes = 1;
  const bool is_tcp = type == SOCK_STREAM;
  if (!is_tcp)
    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &kUdpReceiveBufferBytes,
               sizeof kUdpReceiveBufferBytes);
  if ((!is_tcp || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0) &&
      bind(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0 &&
      (!is_tcp || listen(fd, SOMAXCONN) == 0)) {
    return fd;
  }
  const int why = errno;
  close(fd);
  errno = why;
  return -1;
}

}  // namespace

std::unique_ptr<NameServer> NameServer::Make(const Clock& clock, Logger log,
                                             NameServerOptions options) {
  return std::make_unique<Server>(clock, std::move(log), std::move(options));
}

Result<NameServer::Sockets> BindNameServer(const std::string& address) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(53);
  if (inet_pton(AF_INET, address.c_str(), &to.sin_addr) != 1) {
    return Status(Code::kInvalidArgument, "the name server cannot listen on \"" + address +
                                              "\": it is not an IPv4 address");
  }
  const auto failed = [&address](const char* protocol) {
    return Status(Code::kUnavailable, "the name server cannot listen on " + address + ":53 (" +
                                          protocol + "): " + std::strerror(errno));
  };
  NameServer::Sockets sockets;
  sockets.udp = BindSocket(SOCK_DGRAM, to);
  if (sockets.udp < 0) return failed("UDP");
  sockets.tcp = BindSocket(SOCK_STREAM, to);
  if (sockets.tcp >= 0) return sockets;
  const Status status = failed("TCP");
  close(sockets.udp);
  return status;
}

}  // namespace swarm::network_overlay

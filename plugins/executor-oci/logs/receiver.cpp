#include "receiver.h"

#include <fcntl.h>
#include <netdb.h>
#include <openssl/err.h>
#include <poll.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>
#include <utility>
#include "base/bundled.h"

namespace swarm::executor_oci {
namespace {

constexpr timeval kConnectTimeout{10, 0};

std::string LastError() {
  if (const char* reason = ERR_reason_error_string(ERR_peek_error())) return reason;
  if (errno == EINPROGRESS || errno == EAGAIN) return "no answer";
  return errno == 0 ? "the connection was closed" : std::strerror(errno);
}

bool Await(const base::Fd& socket, short events, int milliseconds) {
  pollfd one{socket.get(), events, 0};
  return poll(&one, 1, milliseconds) > 0;
}

}  // namespace

std::string Receiver::Send(std::string_view message, const std::function<void(int)>& stalled) {
  // On a closed connection, the kernel would accept one more message and lose it.
  if (socket_ && PeerHasClosed()) Close("");
  if (!socket_) {
    if (std::string why = Connect(); !why.empty()) return Close(std::move(why));
  }
  while (!message.empty()) {
    const ssize_t size =
        tls_ ? SSL_write(tls_.get(), message.data(), static_cast<int>(message.size()))
             : write(socket_.get(), message.data(), message.size());
    if (size > 0) {
      message.remove_prefix(static_cast<std::size_t>(size));
      continue;
    }
    if (tls_ ? SSL_get_error(tls_.get(), static_cast<int>(size)) != SSL_ERROR_WANT_WRITE
             : errno != EAGAIN) {
      return Close(LastError());
    }
    for (int seconds = 1; !Await(socket_, POLLOUT, 1000); ++seconds) stalled(seconds);
  }
  // Report an immediate refusal of a datagram now, so that the caller resends this same message.
  int error = 0;
  socklen_t size = sizeof error;
  if (protocol_ == "udp") getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? "" : Close(std::strerror(error));
}

// Returns whether the server has closed the connection. Also reads and discards data from the
// server, because unread data would make the kernel drop our last messages when this process exits.
bool Receiver::PeerHasClosed() {
  if (!stream_ || !Await(socket_, POLLIN, 0)) return false;
  char ignored[1024];
  if (!tls_) return read(socket_.get(), ignored, sizeof ignored) <= 0;
  const int size = SSL_read(tls_.get(), ignored, sizeof ignored);
  return size <= 0 && SSL_get_error(tls_.get(), size) != SSL_ERROR_WANT_READ;
}

std::string Receiver::Close(std::string reason) {
  tls_.reset();
  socket_.Reset();
  ERR_clear_error();
  return reason;
}

std::string Receiver::Connect() {
  if (protocol_.starts_with("unix")) {
    if (!DialPath(Setting("path"))) return LastError();
  } else if (std::string why = DialHost(); !why.empty()) {
    return why;
  }
  if (protocol_ == "tcp+tls") {
    if (std::string why = Handshake(); !why.empty()) return why;
  }
  fcntl(socket_.get(), F_SETFL, O_NONBLOCK);
  // With TLS 1.3, a server refuses a client's certificate only after the handshake.
  if (tls_) Await(socket_, POLLIN, 500);
  errno = 0;
  return PeerHasClosed() ? LastError() : "";
}

bool Receiver::Dial(int type, const sockaddr* address, socklen_t size) {
  stream_ = type == SOCK_STREAM;
  socket_.Reset(socket(address->sa_family, type, 0));
  if (!socket_) return false;
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(socket_.get(), SOL_SOCKET, option, &kConnectTimeout, sizeof kConnectTimeout);
  return connect(socket_.get(), address, size) == 0;
}

bool Receiver::DialPath(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const auto* any = reinterpret_cast<const sockaddr*>(&address);
  return Dial(SOCK_DGRAM, any, sizeof address) ||
         (errno == EPROTOTYPE && protocol_ == "unix" && Dial(SOCK_STREAM, any, sizeof address));
}

std::string Receiver::DialHost() {
  addrinfo hints{};
  hints.ai_socktype = protocol_ == "udp" ? SOCK_DGRAM : SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host_.c_str(), Setting("port").c_str(), &hints, &found);
  if (error != 0) return gai_strerror(error);
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, &freeaddrinfo);
  // IPv4 comes first, because with UDP nothing tells whether a server also listens on IPv6.
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
      if (one->ai_family == family && Dial(one->ai_socktype, one->ai_addr, one->ai_addrlen))
        return {};
    }
  }
  return LastError();
}

// The certificate files are read for each connection, so that renewals take effect.
std::string Receiver::Handshake() {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> owner(SSL_CTX_new(TLS_client_method()),
                                                           &SSL_CTX_free);
  SSL_CTX* const context = owner.get();
  if (context == nullptr) return LastError();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  const auto unusable = [](const std::string& file) {
    return "cannot use " + file + ": " + LastError();
  };
  const bool verify = Setting("syslog-tls-skip-verify").empty();
  if (verify) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set_default_verify_paths(context);
    if (getenv("SSL_CERT_FILE") == nullptr)
      SSL_CTX_load_verify_file(context, base::CaBundleFile().c_str());
    const std::string authority = Setting("syslog-tls-ca-cert");
    if (!authority.empty() && SSL_CTX_load_verify_file(context, authority.c_str()) != 1)
      return unusable(authority);
  }
  if (const std::string own = Setting("syslog-tls-cert"); !own.empty()) {
    const std::string key = Setting("syslog-tls-key");
    if (SSL_CTX_use_certificate_chain_file(context, own.c_str()) != 1) return unusable(own);
    if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) != 1)
      return unusable(key);
  }
  tls_.reset(SSL_new(context));
  if (!tls_ || SSL_set_fd(tls_.get(), socket_.get()) != 1) return LastError();
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), host_.c_str()) != 1 &&
      (SSL_set1_host(tls_.get(), host_.c_str()) != 1 ||
       SSL_set_tlsext_host_name(tls_.get(), host_.c_str()) != 1)) {
    return LastError();
  }
  if (SSL_connect(tls_.get()) == 1) return {};
  const long verdict = SSL_get_verify_result(tls_.get());
  if (!verify || verdict == X509_V_OK) return LastError();
  return std::string("its certificate is not trusted (") + X509_verify_cert_error_string(verdict) +
         "); check syslog-address and syslog-tls-ca-cert";
}

}  // namespace swarm::executor_oci

#include "tunnel.h"

#include <boost/asio/write.hpp>
#include <boost/beast/http.hpp>
#include <sstream>
#include <utility>

#include "request.h"

namespace swarm::dockerapi {

namespace asio = boost::asio;
namespace http = boost::beast::http;

std::string HeaderFor(RequestHeader header, int version, int newest) {
  // Clients know the version of this manager, which the engine may not have.
  if (version > newest && newest > 0) {
    const std::string target(header.target());
    header.target("/v1." + std::to_string(newest) + target.substr(target.find('/', 1)));
  }
  // What follows on this connection would go to the engine too.
  const bool upgrade = header.find(http::field::upgrade) != header.end();
  header.set(http::field::connection, upgrade ? "Upgrade, close" : "close");
  std::ostringstream text;
  text << header;
  return text.str();
}

Tunnel::Tunnel(Socket client, RequestHeader header, std::string rest, int version)
    : client_(std::move(client)),
      header_(std::move(header)),
      rest_(std::move(rest)),
      version_(version) {}

void Tunnel::Begin(const Way& engine) {
  attempt_ =
      Reach(client_.get_executor(), engine, [self = shared_from_this()](Result<Contact> contact) {
        if (!contact.ok()) return self->Refuse(contact.status());
        self->PassOn(*std::move(contact));
      });
}

void Tunnel::PassOn(Contact engine) {
  carrier_ = engine.carrier;
  const auto relay = std::make_shared<Relay<Socket>>(std::move(client_), std::move(engine.socket));
  relay_ = relay;
  relay->Begin("", HeaderFor(header_, version_, engine.newest) + rest_);
}

void Tunnel::Refuse(const Status& why) {
  const Answer answer = ErrorAnswer(why);
  auto text = std::make_shared<const std::string>(
      "HTTP/1.1 503 Service Unavailable\r\nContent-Type: " + answer.type +
      "\r\nConnection: close\r\nContent-Length: " + std::to_string(answer.body.size()) +
      "\r\n\r\n" + answer.body);
  asio::async_write(client_, asio::buffer(*text),
                    [self = shared_from_this(), text](const boost::system::error_code&,
                                                      std::size_t) { self->Close(); });
}

void Tunnel::Close() {
  for (const auto* part : {&attempt_, &relay_, &carrier_}) {
    if (const auto open = part->lock()) open->Close();
  }
  boost::system::error_code ignored;
  client_.close(ignored);
}

}  // namespace swarm::dockerapi

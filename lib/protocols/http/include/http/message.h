// The requests and responses of swarmd's HTTP server (http/server.h).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace swarm::http {

using HeaderList = std::vector<std::pair<std::string, std::string>>;

// What the owner of a listener knows about a client. The owner derives its own type from this.
struct ClientIdentity {
  virtual ~ClientIdentity() = default;
};

struct ServerRequest {
  std::string method;  // "GET"
  std::string target;  // as the client sent it: "/a%20b?x=1"
  std::string path;    // decoded: "/a b"
  std::multimap<std::string, std::string, std::less<>> query;
  std::map<std::string, std::string, std::less<>> headers;  // names in lower case
  std::string body;
  bool certified = false;    // the client has shown a certificate that the server trusts
  std::string address = {};  // of the client: "ip:port", or "@" on a unix socket
  std::shared_ptr<const ClientIdentity> identity = {};  // null unless the listener gives one

  // These return the first value, or an empty text if there is none.
  std::string_view Query(std::string_view name) const;
  std::string_view Header(std::string_view name) const;
};

struct Response {
  int status = 200;
  std::string body;
  std::string type = "text/plain; charset=utf-8";  // if empty, no Content-Type is sent
  HeaderList headers = {};
};

// Sets `target`, `path` and `query` from a text like "/log?module=raft". Returns false if the text
// is not a valid request target.
bool ReadTarget(std::string_view target, ServerRequest* out);

// Returns whether the address is a loopback address: "127.0.0.1:80", "localhost:80", "[::1]".
//
// A server that trusts all local clients must also check the Host header with this function. A web
// page can make its own domain resolve to this machine, but cannot call itself localhost.
bool IsLoopback(std::string_view address);

// Whether a page of another site has made a browser send the request.
bool IsCrossSite(const ServerRequest& request);

}  // namespace swarm::http

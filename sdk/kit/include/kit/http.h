// Requests to HTTP servers. Abstract, so that a test can stand in for one. Link swarm::http.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::http {

struct Reply {
  int status = 0;
  std::map<std::string, std::string> headers;  // names in lower case
  std::string body;
  // The URL to which the server redirects, if the request does not follow redirects.
  std::string redirected_to = {};
  // What the header Retry-After asks for, or zero.
  Duration retry_after = {};
};

// Takes a body of any length as it arrives. Threading: the transport's thread.
class Receiver {
 public:
  virtual ~Receiver() = default;
  // `head` has the status and the headers. Returning false ends the request with an error.
  virtual bool Take(const Reply& head, std::string_view bytes) = 0;
  // Asked about once a second, also while nothing arrives. Returning false ends the request.
  virtual bool Wanted() = 0;
};

struct Request {
  std::string method;  // "GET"
  std::string url;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  // A unix socket, which is connected to in place of the URL's host.
  std::string socket = {};
  // Gets the body of a successful answer in place of Reply::body. The timeout then applies to each
  // pause, and not to the whole request.
  std::shared_ptr<Receiver> receiver = {};
  // Whether the proxies of the environment are passed by.
  bool direct = false;
  bool follow_redirects = true;
  // A PEM file with a client certificate and its key. Redirects that are followed get it too.
  std::string certificate = {};
  // With a receiver: the body's first byte may take ten times the timeout. A cache sends nothing
  // until it has fetched all.
  bool slow_start = false;
};

// Threading: [any].
class Transport {
 public:
  // Drops what is under way, without a call.
  virtual ~Transport() = default;
  // Errors are Unavailable or DeadlineExceeded. `done` may run on any thread.
  virtual void Send(Request request, Function<void(Result<Reply>)> done) = 0;
};

struct Options {
  // The name of the thread.
  std::string name = "http";
  // PEM file with the authorities to trust. Empty: the machine's.
  std::string authorities;
  Duration timeout = std::chrono::seconds(20);
  // Authorities in PEM that are trusted in addition to the machine's.
  std::string more_authorities = {};
  // Of requests to one server. Further ones wait, but those to other servers do not.
  std::size_t most_at_once = 8;
};

// Over libcurl, on one thread of its own that serves several requests at once. Follows a few
// redirects, never from https to http, and shows the header Authorization to no other host or port.
// Proxies are those of the environment.
std::unique_ptr<Transport> MakeTransport(Runtime& runtime, Options options);

// For URLs that users give. They may be secret, so the error quotes no part of one. `subject` names
// the URL there: "the receiver's URL".
Status CheckUrl(std::string_view url, const std::string& subject);
// Whether its host is this machine, which no proxy can reach.
bool IsLoopbackUrl(std::string_view url);
// The errors of requests name the host, which at some services is the secret part.
std::string WithoutHost(const std::string& error, std::string_view url);

// Text as a part of a URL's path or query.
std::string Escape(std::string_view text);

}  // namespace swarm::http

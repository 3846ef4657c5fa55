// The call filters that plugins have added (swarm/call_filter.h).
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "rpc/call_target.h"
#include "rpc/method_table.h"
#include "swarm/call_filter.h"

namespace swarm::rpc {

// A chain is immutable, so that a call keeps the filters that it began with. Threading: [any].
class FilterChain : public std::enable_shared_from_this<FilterChain> {
 public:
  std::shared_ptr<const FilterChain> With(std::shared_ptr<CallFilter> filter) const;
  std::shared_ptr<const FilterChain> Without(const CallFilter* filter) const;

  // Whether a filter wants the unrestricted calls of this method. A call is restricted if its
  // caller has a grant, which is a credential with limited rights.
  bool Wants(const Method& method) const;
  // Both return a handler that passes a call through the filters and then to `end`, which must
  // outlive the call. A restricted call reaches `end` only through a deciding filter, which allows
  // or refuses such calls (CallFilter::Decides).
  std::shared_ptr<UnaryHandler> ForUnary(const Method& method, bool restricted,
                                         CallTarget& end) const;
  std::shared_ptr<StreamHandler> ForStream(const Method& method, bool restricted,
                                           CallTarget& end) const;
  void OnRefused(const CallContext& context, const Status& why) const;

 private:
  class Step;
  struct Link {
    std::shared_ptr<CallFilter> filter;
    bool decides = false;
    std::vector<bool> wants;  // the result of CallFilter::Wants, by the method's index
  };

  std::vector<Link> links_;  // deciding filters come last
};

}  // namespace swarm::rpc

#include "rpc/filter_chain.h"

#include <algorithm>
#include <utility>

namespace swarm {

CallFilter::~CallFilter() = default;
CallFilters::~CallFilters() = default;

Result<std::unique_ptr<Registration>> AddCallFilter(Router& router,
                                                    std::shared_ptr<CallFilter> filter) {
  auto* filters = dynamic_cast<CallFilters*>(&router);
  if (filters == nullptr) return Status(Code::kFailedPrecondition, "this router takes no filters");
  return filters->AddFilter(std::move(filter));
}

namespace rpc {

// The remainder of the chain for one call, from the filter at `position` on.
class FilterChain::Step final : public UnaryHandler, public StreamHandler {
 public:
  Step(std::shared_ptr<const FilterChain> chain, std::size_t position, const Method& method,
       bool restricted, CallTarget& end)
      : chain_(std::move(chain)),
        position_(position),
        method_(method),
        restricted_(restricted),
        end_(end) {
    const auto& links = chain_->links_;
    while (!restricted && position_ < links.size() && !links[position_].wants[method.index]) {
      ++position_;
    }
  }

  void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    if (CallFilter* next = filter()) {
      return next->Unary(std::move(context), std::move(request), std::move(reply), Rest());
    }
    if (undecided()) return reply(Undecided());
    end_.Unary(std::move(context), std::move(request), std::move(reply));
  }

  void Open(ServerStreamPtr stream) noexcept override {
    if (CallFilter* next = filter()) return next->Stream(std::move(stream), Rest());
    if (undecided()) return stream->Finish(Undecided());
    end_.Stream(std::move(stream));
  }

 private:
  static Status Undecided() {
    return {Code::kUnavailable,
            "this node accepts no grants now: it is not a manager, it is starting or stopping, or "
            "its YAML file leaves the plugin for grants out of plugins.components\nhint: ask "
            "another manager",
            Cause::kNotManager};
  }

  CallFilter* filter() const {
    return position_ < chain_->links_.size() ? chain_->links_[position_].filter.get() : nullptr;
  }
  bool undecided() const {
    return restricted_ && (chain_->links_.empty() || !chain_->links_.back().decides);
  }
  std::shared_ptr<Step> Rest() const {
    return std::make_shared<Step>(chain_, position_ + 1, method_, restricted_, end_);
  }

  const std::shared_ptr<const FilterChain> chain_;
  std::size_t position_;
  const Method& method_;
  const bool restricted_;
  CallTarget& end_;
};

std::shared_ptr<const FilterChain> FilterChain::With(std::shared_ptr<CallFilter> filter) const {
  Link link;
  link.decides = filter->Decides();
  for (const Method& method : MethodTable::Get().methods()) {
    link.wants.push_back(filter->Wants(method.name));
  }
  link.filter = std::move(filter);
  auto next = std::make_shared<FilterChain>(*this);
  next->links_.push_back(std::move(link));
  std::stable_partition(next->links_.begin(), next->links_.end(),
                        [](const Link& one) { return !one.decides; });
  return next;
}

std::shared_ptr<const FilterChain> FilterChain::Without(const CallFilter* filter) const {
  auto next = std::make_shared<FilterChain>(*this);
  std::erase_if(next->links_, [filter](const Link& link) { return link.filter.get() == filter; });
  return next;
}

bool FilterChain::Wants(const Method& method) const {
  return std::any_of(links_.begin(), links_.end(),
                     [&method](const Link& link) { return link.wants[method.index]; });
}

std::shared_ptr<UnaryHandler> FilterChain::ForUnary(const Method& method, bool restricted,
                                                    CallTarget& end) const {
  return std::make_shared<Step>(shared_from_this(), 0, method, restricted, end);
}

std::shared_ptr<StreamHandler> FilterChain::ForStream(const Method& method, bool restricted,
                                                      CallTarget& end) const {
  return std::make_shared<Step>(shared_from_this(), 0, method, restricted, end);
}

void FilterChain::OnRefused(const CallContext& context, const Status& why) const {
  for (const Link& link : links_) link.filter->OnRefused(context, why);
}

}  // namespace rpc
}  // namespace swarm

#include "stream_quota.h"

#include <chrono>
#include <set>
#include <utility>

#include "ownership.h"
#include "quota.h"
#include "registry/reference.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::access {
namespace {

std::string NameWithTag(const std::string& image) {
  const auto reference = registry::ParseReference(image);
  if (!reference.ok()) return image;
  return reference->FamiliarName() + ":" + (reference->tag.empty() ? "latest" : reference->tag);
}

}  // namespace

Result<StreamQuota::Counter> StreamQuota::Open(const swarmd::v1::Grant& grant) {
  const auto limit = LimitOf(grant, kStreams);
  Use* use = nullptr;
  {
    const std::lock_guard lock(mutex_);
    use = &uses_[grant.name()];
    if (limit && use->streams >= *limit) {
      return OverLimit(grant.name(), kStreams, use->streams + 1, *limit);
    }
    ++use->streams;
  }
  const std::shared_ptr<Use> held(use, [self = shared_from_this()](Use* ended) {
    const std::lock_guard lock(self->mutex_);
    --ended->streams;
  });
  return Counter([held](const Payload& /*message*/) { return Status::Ok(); });
}

std::function<StreamQuota::Counter(double)> StreamQuota::Load(const std::string& grant,
                                                              double limit) {
  const auto self = shared_from_this();
  const std::lock_guard lock(mutex_);
  Use* const use = &uses_[grant];
  return [self, use, grant, limit, earlier = use->loaded](double stored) -> Counter {
    const auto own = std::make_shared<double>(0);
    const std::shared_ptr<Use> held(use, [self, own](Use* ended) {
      const std::lock_guard ending(self->mutex_);
      ended->loading -= *own;
      ended->loaded += *own;
    });
    return
        [self, held, own, grant, limit, base = stored - earlier](const Payload& message) -> Status {
          SWARM_ASSIGN_OR_RETURN(const auto piece, message.As<swarmd::v1::LoadImagesRequest>());
          const auto size = static_cast<double>(piece->data().size());
          const std::lock_guard counting(self->mutex_);
          *own += size;
          held->loading += size;
          const double all = base + held->loaded + held->loading;
          return all <= limit ? Status::Ok() : OverLimit(grant, kImages, all, limit);
        };
  };
}

double StreamQuota::OpenStreams(const std::string& grant) {
  const std::lock_guard lock(mutex_);
  const auto found = uses_.find(grant);
  return found == uses_.end() ? 0 : found->second.streams;
}

void MeasureImages(Channel& own, Viewpoint from, std::string replaced,
                   Function<void(Result<double>)> done) {
  using Response = swarmd::v1::ListImagesResponse;
  CallOptions options;
  options.timeout = std::chrono::seconds(30);
  CallUnary(
      own, swarmd::v1::Images::kListImages, std::move(options), swarmd::v1::ListImagesRequest(),
      [from = std::move(from), replaced = std::move(replaced),
       done = std::move(done)](const Result<std::shared_ptr<const Response>>& listed) mutable {
        if (!listed.ok()) return done(listed.status());
        const Ownership names(from);
        std::set<std::string> counted;
        double bytes = 0;
        for (const swarmd::v1::Image& image : (*listed)->images()) {
          if (image.loaded() && names.OwnsImage(image.name()) &&
              NameWithTag(image.name()) != NameWithTag(replaced) &&
              counted.insert(image.id()).second) {
            bytes += static_cast<double>(image.size());
          }
        }
        done(bytes);
      });
}

}  // namespace swarm::access

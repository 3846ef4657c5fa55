#include "convert/service_size.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "output/words.h"
#include "service/limits.h"

namespace swarm::ctl::convert {
namespace {

std::size_t BytesOfTexts(const google::protobuf::RepeatedPtrField<std::string>& texts) {
  std::size_t out = 0;
  for (const std::string& text : texts) out += text.size();
  return out;
}

std::size_t BytesOfLabels(const option::Labels& labels) {
  std::size_t out = 0;
  for (const auto& [key, value] : labels) out += key.size() + value.size();
  return out;
}

}  // namespace

Status CheckServiceSize(const std::string& key, const StackService& service) {
  const std::size_t total = service.spec.ByteSizeLong();
  if (total <= services::kMaxTaskBytes) return Status::Ok();
  const pb::ContainerSpec& container = service.spec.task().container();
  const auto [bytes, part] = std::ranges::max(
      std::to_array<std::pair<std::size_t, const char*>>(
          {{BytesOfTexts(container.env()), "`environment` and `env_file`"},
           {BytesOfLabels(container.labels()) + BytesOfLabels(service.spec.annotations().labels()),
            "`labels` and `label_file`"},
           {BytesOfTexts(container.command()) + BytesOfTexts(container.args()),
            "`command` and `entrypoint`"}}),
      {}, &std::pair<std::size_t, const char*>::first);
  return {Code::kInvalidArgument,
          fmt::format("{}: service {} has {}, and the limit is {}; its {} have {}, so put large "
                      "data into configs, secrets or mounted files",
                      service.place, key, IecBytes(total), IecBytes(services::kMaxTaskBytes), part,
                      IecBytes(bytes))};
}

}  // namespace swarm::ctl::convert

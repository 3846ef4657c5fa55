// Keeps a component idle until the cluster has a certain set of defaults, such as defaults 3. Every
// node loads the components of the newest defaults, so that switching the cluster to newer defaults
// needs neither new files nor restarts.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "swarm/component.h"
#include "swarm/settings.h"

namespace swarm::automation {

inline constexpr SettingDescriptor kMinDefaultsSetting = {
    "min_defaults",
    SettingType::kInteger,
    "1",
    "Labels are ignored while the cluster's defaults have a lower version. An entry without this "
    "key has 1, so it acts in every cluster.",
    1,
    3};

int MinDefaultsOf(const InstanceContext& host);

// `cluster` may be null, which counts as the newest defaults.
bool HasDefaults(const Reader* cluster, int min_defaults);

// `switched` is true if the cluster has just switched to these defaults, so that labels were
// ignored until now.
using MakeLogic =
    Function<std::unique_ptr<ComponentLogic>(ComponentContext& context, bool switched)>;

// Works like MakeComponent, for a component that watches services and has kMinDefaultsSetting. If
// the ComponentLogic is created because the defaults have just switched, it may get commits that
// its first view already contained.
Result<std::unique_ptr<Instance>> MakeLabelComponent(InstanceContext& host, std::string name,
                                                     MakeLogic make);

// Declares the labels of a component from MakeLabelComponent. `names` lack the prefix, and ""
// stands for the prefix itself.
Result<std::unique_ptr<Instance>> DeclareLabelsOf(const InstanceContext& host,
                                                  std::string_view prefix,
                                                  std::initializer_list<std::string_view> names);

}  // namespace swarm::automation

// How a later file, or a service that extends another, changes what is there.
#pragma once

#include "compose/nodes.h"
#include "compose/schema.h"

namespace swarm::ctl::compose {

// Merges `over` into `base`. Both are maps in long form with the keys of `schema`. The tags of
// `over` stay in the result, because they also apply to earlier files.
void MergeMaps(Node over, const Schema& schema, Node* base);

// Of the items with one identity, the last takes the position of the first.
void RemoveRepeatedItems(Node* list, const Schema& key);

// Removes all tags, and the entries that have !reset.
void RemoveTags(Node* node);

}  // namespace swarm::ctl::compose

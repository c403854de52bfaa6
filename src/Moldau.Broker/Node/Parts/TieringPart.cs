using Moldau.Broker.Publishing;
using Moldau.Broker.Tiering;
using Moldau.Metadata.Configuration;
using Moldau.Storage;

namespace Moldau.Broker.Node.Parts;

/// <summary>Copies segments to the node's object store, and serves them from there. Only a broker with a store has it.</summary>
internal sealed class TieringPart(NodeContext node, StoragePart storage) : NodePart
{
}

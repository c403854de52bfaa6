using Moldau.Protocol;

namespace Moldau.Coordinators.Transactions;

/// <summary>Allocates producer ids.</summary>
public interface IProducerIds
{
    /// <summary>Returns an id that no other producer has; none if the node is about to get more of them.</summary>
    ProducerId Take();
}

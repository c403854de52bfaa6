using Moldau.Protocol;
using Moldau.Replication.Holding;
using Moldau.Storage.Directories;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>Represents the end of the name of a <c>moldau.held</c> mark.</summary>
/// <param name="Hold">What the replica waits for.</param>
/// <param name="Code">The code of the incident, which a <see cref="LossAcceptance"/> has to repeat.</param>
internal readonly record struct HoldNote(Hold Hold, string Code)
{
    private const string Replicas = "replicas",
        Operator = "operator";

    /// <summary>Reads a mark. One with an unknown note waits for the operator.</summary>
    public static HoldNote Of(ReplicaMark mark) =>
        mark.Note?.Split('-') is [var awaited, var code]
            ? new(awaited == Replicas ? Hold.ForReplicas : Hold.ForOperator, code)
            : new(Hold.ForOperator, ConsentCode.OfIncident($"{mark.Note}"));

    public override string ToString() => $"{(Hold == Hold.ForReplicas ? Replicas : Operator)}-{Code}";
}

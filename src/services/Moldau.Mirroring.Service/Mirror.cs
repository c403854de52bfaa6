using Moldau.Client.Admin;
using Moldau.Security;

namespace Moldau.Mirroring.Service;

/// <summary>Represents a mirror as the coordinator has recorded it.</summary>
/// <param name="Id">The id that it got at its creation.</param>
/// <param name="Revision">Rises with each change of the definition.</param>
/// <param name="Definition">The definition.</param>
/// <param name="Owner">The principal that has written the definition.</param>
/// <param name="SourceClusterId">The id of the source at the creation.</param>
internal sealed record Mirror(string Id, int Revision, MirrorDefinition Definition, string Owner, string SourceClusterId)
{
    // What the mirror does to a topic, as requests of its owner. OffsetCommit needs Read.
    private static readonly AclOperation[] TopicOperations =
    [
        AclOperation.Create,
        AclOperation.Write,
        AclOperation.Read,
        AclOperation.Alter,
        AclOperation.AlterConfigs,
        AclOperation.Delete,
    ];

    /// <summary>Gets whether the operator has paused it.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets whether it was promoted or failed over as a whole, and so takes no new topics.</summary>
    public bool IsEnded { get; init; }

    /// <summary>Returns whether an owner needs an operation on the topics.</summary>
    public static bool NeedsOnTopics(AclOperation operation) => TopicOperations.Contains(operation);

    /// <summary>Returns what tells why a topic may not be copied; its result is null for one that may.</summary>
    public Func<string, string?> Objections(MirrorHost host)
    {
        Predicate<string> selects = MirrorDefinition.Selecting(Definition.Topics);
        return topic =>
            !selects(topic)
                ? "the mirror's patterns no longer include it; fail it over, or delete it"
                : TopicOperations
                    .Where(each => !host.Allows(Owner, each, ResourceType.Topic, topic))
                    .Select(missing => $"the mirror's owner {Owner} lacks '{AclText.Of(missing)}' on the topic")
                    .FirstOrDefault();
    }
}

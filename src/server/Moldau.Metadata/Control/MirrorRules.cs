using System.Collections.Immutable;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>
/// Defines who may change the write mode of a topic, and what follows from it for the metadata
/// (docs/design/mirrors-and-tables.md#write-mode).
/// </summary>
public static class MirrorRules
{
    private const string Clients = "clients",
        Mirror = "mirror",
        Sealed = "sealed";

    private static readonly string ModeKey = TopicKeys.WriteMode.Name,
        SourceKey = TopicKeys.MirrorSource.Name,
        RetentionKey = TopicKeys.MirrorRetention.Name,
        ReservedKey = TopicKeys.MirrorReserved.Name;

    /// <summary>Returns whether a key of topics is one that mirrors set.</summary>
    public static bool IsKey(string name) => name == ModeKey || name == SourceKey || name == RetentionKey || name == ReservedKey;

    /// <summary>Returns the names of the deleted copies that a mirror will create again. Clients do not auto-create them.</summary>
    public static string[] ReservedIn(MetadataImage image) =>
        image.Configs.Of(ConfigResource.Topic(TopicNames.Mirrors)).GetValueOrDefault(ReservedKey)?.Split(',') ?? [];

    /// <summary>Returns whether clients cannot write to a topic.</summary>
    public static bool IsReadOnly(MetadataImage image, string topic) => HasMode(image.Configs.Of(ConfigResource.Topic(topic)));

    /// <summary>Returns whether a topic with these configs is the copy of a mirror.</summary>
    public static bool IsCopy(IEnumerable<KeyValuePair<string, string>> configs) => configs.Any(static each => each.Key == SourceKey);

    /// <summary>Returns why clients cannot write to a topic, and what to do.</summary>
    public static string Explain(MetadataImage image, string topic) =>
        topic == TopicNames.Mirrors ? $"only the nodes write to '{topic}', which has the state of the mirrors. Use 'moldau mirror'"
        : MirrorSource.Parse(image.Configs.Of(ConfigResource.Topic(topic)).GetValueOrDefault(SourceKey)) is { Mirror: var name }
            ? $"the topic '{topic}' is read-only, because the mirror '{name}' copies it. Use the source cluster, "
                + $"or make it writable with 'moldau mirror promote {name}' or 'moldau mirror failover {name}'"
        : $"the topic '{topic}' was read-only until a moment ago. Try again";

    /// <summary>Returns the configs with which a saved topic is restored. Only the state of the mirrors stays read-only.</summary>
    /// <param name="configs">The saved configs.</param>
    /// <param name="saved">The name of the topic in the backup.</param>
    /// <param name="restored">Its new name.</param>
    public static IEnumerable<KeyValuePair<string, string>> AsRestored(
        IEnumerable<KeyValuePair<string, string>> configs,
        string saved,
        string restored
    ) => saved == TopicNames.Mirrors && restored == saved ? configs : configs.Where(static each => !IsKey(each.Key));

    /// <summary>Returns the note in the plan of a restore that has mirror topics; nothing without any.</summary>
    /// <param name="topics">Their names; null if there are none.</param>
    public static IEnumerable<string> RestoreNote(string? topics) =>
        topics is null
            ? []
            :
            [
                "A restored topic is no mirror topic: clients can write to it, nothing more is copied into it, "
                    + $"and its open transactions are aborted. That applies to: {topics}.",
            ];

    /// <summary>Returns why a broker without mirrors cannot register; null if it has no replica of a read-only topic.</summary>
    internal static string? ObjectionTo(int broker, MetadataImage image) =>
        image.Topics.All.FirstOrDefault(topic =>
            IsReadOnly(image, topic.Name) && topic.Partitions.Values.Any(each => each.Replicas.Contains(broker))
        )
            is { } held
            ? $"broker {broker} runs Apache Kafka or a release without mirrors, and would let clients write to its replica of "
                + $"'{held.Name}'. Upgrade it, move such replicas away, or promote the mirrors and delete the topic {TopicNames.Mirrors}"
            : null;

    /// <summary>Returns whether a value is the default of the mode, which is not stored: other releases do not know the key.</summary>
    internal static bool IsDefault(string name, string? value) => name == ModeKey && value == Clients;

    /// <summary>Checks the keys of a new topic.</summary>
    /// <param name="topic">The name.</param>
    /// <param name="configs">The configs.</param>
    /// <param name="isByNode">Whether a node asks.</param>
    /// <param name="isRestored">Whether the topic comes from the backup.</param>
    internal static ApiError CheckCreation(string topic, IReadOnlyDictionary<string, string> configs, bool isByNode, bool isRestored)
    {
        (string? mode, string? source) = KeysOf(configs);
        bool isByMirror = isByNode || (isRestored && topic == TopicNames.Mirrors);
        if (CheckDetails(ImmutableDictionary<string, string>.Empty, configs, isByMirror) is { IsFailure: true } refusal)
            return refusal;
        if (topic == TopicNames.Mirrors)
            return (isByNode || isRestored) && (mode, source) is (Mirror, null)
                ? ApiError.None
                : new ApiError(
                    ErrorCode.PolicyViolation,
                    $"Only the nodes create the topic {topic}, for the first 'moldau mirror create'."
                );
        return (mode, source) is (null, null) ? ApiError.None
            : !isByNode ? OnlyNodes
            : mode == Mirror && MirrorSource.Parse(source) is not null ? ApiError.None
            : Invalid($"A mirror topic begins with {ModeKey}={Mirror} and a valid {SourceKey}.");
    }

    /// <summary>Checks the change of an existing topic's configs. The mode moves one way: mirror, sealed, none.</summary>
    internal static ApiError CheckChange(
        IReadOnlyDictionary<string, string> current,
        IReadOnlyDictionary<string, string> proposed,
        bool isByNode
    )
    {
        ((string? Mode, string? Source) from, (string? Mode, string? Source) to) = (KeysOf(current), KeysOf(proposed));
        if (from == to)
            return CheckDetails(current, proposed, isByNode);
        if (!isByNode)
            return OnlyNodes;
        bool isNext = from is (Mirror, not null) ? to == (Sealed, from.Source) : from.Mode == Sealed && to is (null, null);
        return isNext
            ? ApiError.None
            : Invalid($"{ModeKey} cannot go from {from.Mode ?? Clients} to {to.Mode ?? Clients}, and {SourceKey} only ends with it.");
    }

    /// <summary>Returns whether a topic with these configs has another writer than the clients.</summary>
    internal static bool HasMode(IReadOnlyDictionary<string, string> configs) => configs.GetValueOrDefault(ModeKey) is Mirror or Sealed;

    // A node's change may arrive after a promotion, and would leave a key that no user can remove.
    private static ApiError CheckDetails(
        IReadOnlyDictionary<string, string> current,
        IReadOnlyDictionary<string, string> proposed,
        bool isByNode
    )
    {
        foreach (string key in (ReadOnlySpan<string>)[RetentionKey, ReservedKey])
        {
            string? value = proposed.GetValueOrDefault(key);
            if (value != current.GetValueOrDefault(key) && !(isByNode && (value is null || HasMode(proposed))))
                return Invalid(
                    $"Only a mirror changes {key}."
                        + (
                            key == RetentionKey
                                ? " To give its topics a retention, use 'moldau mirror alter --config retention.ms=...'."
                                : ""
                        )
                );
        }

        return ApiError.None;
    }

    private static ApiError OnlyNodes =>
        Invalid(
            $"Only the nodes change {ModeKey} and {SourceKey}. 'moldau mirror create' makes mirror topics, "
                + "and 'moldau mirror promote' or 'moldau mirror failover' makes them writable."
        );

    private static (string? Mode, string? Source) KeysOf(IReadOnlyDictionary<string, string> configs) =>
        (configs.GetValueOrDefault(ModeKey), configs.GetValueOrDefault(SourceKey));

    private static ApiError Invalid(string message) => new(ErrorCode.InvalidConfig, message);
}

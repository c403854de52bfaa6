using System.Globalization;
using Moldau.Protocol;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Mirroring;

/// <summary>Specifies what a mirror copies, and from where. It contains no secrets.</summary>
/// <param name="Name">The name of the mirror.</param>
/// <param name="From">The bootstrap servers of the source, separated by commas.</param>
/// <param name="Topics">Names and patterns, as <c>moldau apply</c> has them.</param>
internal sealed record MirrorDefinition(string Name, string From, IReadOnlyList<string> Topics)
{
    /// <summary>Gets the properties of Java's client for the source. Secrets are references, which the nodes resolve.</summary>
    public IReadOnlyDictionary<string, string> SourceConfig { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the time of the first record to copy; null for the start of each log.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Gets the topic configs that replace those of the source.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets whether the log start follows that of the source; null to decide by <see cref="Configs"/>.</summary>
    public bool? Trims { get; init; }

    /// <summary>Gets the patterns of the groups whose committed offsets follow.</summary>
    public IReadOnlyList<string> Groups { get; init; } = ["*"];

    /// <summary>Gets whether the ACLs of the topics and groups follow.</summary>
    public bool Acls { get; init; }

    /// <summary>Gets where schemas are copied from; null if they are not.</summary>
    public SchemaSource? Schemas { get; init; }

    /// <summary>Gets the limit for the whole cluster, in bytes per second; null for none.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>Gets the replication factor of new topics; null for that of the source, as far as there are brokers.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>Gets what the <see cref="MirrorPoint"/> does not wait for: patterns of topics, each with an optional <c>:PARTITION</c>.</summary>
    public IReadOnlyList<string> ExcludedFromPoint
    {
        get => field ?? [];
        init;
    }

    /// <summary>Returns the test for <see cref="ExcludedFromPoint"/>.</summary>
    /// <exception cref="MirrorException">An entry is invalid.</exception>
    public Predicate<TopicPartition> Exclusions()
    {
        (Predicate<string> Topics, int? Number)[] all = [.. ExcludedFromPoint.Select(ExclusionOf)];
        return at => Array.Exists(all, each => (each.Number ?? at.Partition) == at.Partition && each.Topics(at.Topic));
    }

    /// <summary>Returns whether this cluster's retention applies to the copies. Otherwise they keep what the source keeps.</summary>
    public bool HasOwnRetention() =>
        !FollowsTrims() || Configs.Keys.Any(static key => key is "retention.ms" or "retention.bytes" or "cleanup.policy");

    /// <summary>
    /// Returns whether the log start follows that of the source. The source's retention moves it too, so by default a mirror with a
    /// retention of its own does not follow.
    /// </summary>
    public bool FollowsTrims() => Trims ?? !(Configs.ContainsKey("retention.ms") || Configs.ContainsKey("retention.bytes"));

    /// <summary>Returns the test for the names of topics. A name that begins with an underscore needs a pattern that does.</summary>
    /// <exception cref="MirrorException">A pattern is invalid.</exception>
    public static Predicate<string> Selecting(IReadOnlyList<string> patterns)
    {
        Scope all = ScopeOf("topic", patterns),
            underscored = all.Naming("_");
        return topic => (topic.StartsWith('_') ? underscored : all).Includes("topic", topic);
    }

    /// <summary>Returns the first pattern that adds none of some topics, as after a typing error; null if there is none.</summary>
    public static string? Unmatched(IReadOnlyList<string> patterns, string[] topics)
    {
        string[] exceptions = [.. patterns.Where(static each => each.TrimStart().StartsWith('!'))];
        return patterns.Except(exceptions).FirstOrDefault(each => !Array.Exists(topics, Selecting([each, .. exceptions])));
    }

    /// <summary>Returns the patterns of groups, whose ids are free text like the names of users.</summary>
    /// <exception cref="MirrorException">A pattern is invalid.</exception>
    public static NamePatterns SelectingGroups(IReadOnlyList<string> patterns) => new(ScopeOf("user", patterns), "user");

    /// <summary>Returns the patterns of subjects.</summary>
    /// <exception cref="MirrorException">A pattern is invalid.</exception>
    public static NamePatterns SelectingSubjects(IReadOnlyList<string> patterns) => new(ScopeOf("schema", patterns), "schema");

    private static (Predicate<string>, int?) ExclusionOf(string entry) =>
        entry.Split(':', StringSplitOptions.TrimEntries) switch
        {
            [[not '!', ..] topics] => (Selecting([topics]), null),
            [[not '!', ..] topics, var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) => (
                Selecting([topics]),
                number
            ),
            _ => throw MirrorException.Invalid(
                $"'{entry}' cannot be excluded: expected a topic, a pattern such as 'logs-*', or TOPIC:PARTITION"
            ),
        };

    private static Scope ScopeOf(string noun, IReadOnlyList<string> patterns)
    {
        try
        {
            return new Scope(
                patterns
                    .Select(static each => each.Trim())
                    .Select(each => each is ['!', .. var rest] ? $"!{noun}:{rest}" : $"{noun}:{each}")
            );
        }
        catch (FormatException e)
        {
            throw MirrorException.Invalid(e.Message.Replace($"{noun}:", "", StringComparison.Ordinal));
        }
    }
}

/// <summary>Selects groups or subjects by name. Without patterns it selects none.</summary>
internal sealed class NamePatterns(Scope scope, string noun)
{
    /// <summary>Gets whether no name is selected.</summary>
    public bool IsEmpty => !scope.Reaches(noun);

    /// <summary>Gets the patterns that include names, each with a name that stands for all that it matches.</summary>
    public IEnumerable<(string Pattern, string Name)> Samples => scope.Samples(noun);

    /// <summary>Returns whether a name is selected; for null, whether the pattern <c>*</c> is among them.</summary>
    public bool Includes(string? name) => scope.Includes(noun, name);
}

/// <summary>Specifies where the schemas of the source are.</summary>
/// <param name="Url">The address of its schema registry; null for its topic <c>_schemas</c>.</param>
internal sealed record SchemaSource(string? Url)
{
    /// <summary>Gets the patterns of the subjects to copy. The subjects that they refer to are copied too.</summary>
    public IReadOnlyList<string> Subjects { get; init; } = ["*"];
}

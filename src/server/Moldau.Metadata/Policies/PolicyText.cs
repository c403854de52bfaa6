using System.Globalization;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Protocol;

namespace Moldau.Metadata.Policies;

/// <summary>Reads and writes the stored form of a <see cref="TopicPolicy"/>: entries <c>NAME=VALUE</c>, separated by semicolons.</summary>
public static class PolicyText
{
    /// <summary>The entry of <see cref="TopicPolicy.Team"/>.</summary>
    public const string Team = "team";

    /// <summary>The entry of <see cref="TopicPolicy.MinReplicas"/>.</summary>
    public const string MinReplicas = "min.replicas";

    /// <summary>The entry of <see cref="TopicPolicy.MaxPartitions"/>.</summary>
    public const string MaxPartitions = "max.partitions";

    /// <summary>The entry of <see cref="TopicPolicy.MaxBytes"/>.</summary>
    public const string MaxBytes = "max.bytes";

    /// <summary>The entry of <see cref="TopicPolicy.AllowsUnlimitedStreamTopics"/>.</summary>
    public const string UnlimitedStreamTopics = "unlimited.stream.topics";

    /// <summary>The start of the entries of <see cref="TopicPolicy.Defaults"/>.</summary>
    public const string Default = "default.";

    private static readonly string[] OwnEntries = [Team, MinReplicas, MaxPartitions, MaxBytes, UnlimitedStreamTopics];

    /// <summary>Parses a policy.</summary>
    /// <param name="name">The prefix, or <c>*</c> for all topics.</param>
    /// <param name="text">The entries.</param>
    /// <exception cref="FormatException">The prefix or an entry is invalid.</exception>
    public static TopicPolicy Parse(string name, string text)
    {
        TopicPolicy policy = Named(name);
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (string entry in text.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (entry.Split('=', 2, StringSplitOptions.TrimEntries) is not [var key, var value])
                throw new FormatException($"expected NAME=VALUE instead of '{entry}'");
            if (!seen.Add(key))
                throw new FormatException($"{key} is given twice");
            policy = With(policy, key, value);
        }

        return policy;
    }

    /// <summary>Returns a policy without entries.</summary>
    /// <param name="name">The prefix, or <c>*</c> for all topics.</param>
    /// <exception cref="FormatException">No topic can have the prefix.</exception>
    public static TopicPolicy Named(string name)
    {
        if (name == PolicyKeys.AllTopics)
            return new TopicPolicy("");
        return IsPlain(name)
            ? new TopicPolicy(name)
            : throw new FormatException(
                $"'{name}' is not the start of a topic name. Write the prefix without a wildcard, or * for all topics"
            );
    }

    /// <summary>Returns a policy with a further entry.</summary>
    /// <exception cref="FormatException">The entry is invalid, or contradicts another one.</exception>
    public static TopicPolicy With(TopicPolicy policy, string name, string value) =>
        name switch
        {
            Team => policy with { Team = TeamOf(policy, value) },
            MinReplicas => policy with { MinReplicas = (int)Number(name, value, 1, short.MaxValue) },
            MaxPartitions => policy with { MaxPartitions = Number(name, value, 0, int.MaxValue) },
            MaxBytes => policy with { MaxBytes = Number(name, value, 0, long.MaxValue) },
            UnlimitedStreamTopics => policy with { AllowsUnlimitedStreamTopics = Flag(name, value) },
            _ => WithConfig(policy, name, value),
        };

    /// <summary>Returns the entries of a policy, in an order that depends only on their names.</summary>
    public static IEnumerable<KeyValuePair<string, string>> EntriesOf(TopicPolicy policy)
    {
        (string Name, object? Value)[] own =
        [
            (Team, policy.Team),
            (MinReplicas, policy.MinReplicas),
            (MaxPartitions, policy.MaxPartitions),
            (MaxBytes, policy.MaxBytes),
            (UnlimitedStreamTopics, policy.AllowsUnlimitedStreamTopics ? "true" : null),
            .. policy.Bounds.Select(static each => (each.Key, (object?)each.Value)),
            .. policy.Defaults.Select(static each => (Default + each.Key, (object?)each.Value)),
        ];
        return from entry in own
            where entry.Value is not null
            select KeyValuePair.Create(entry.Name, Convert.ToString(entry.Value, CultureInfo.InvariantCulture)!);
    }

    /// <summary>Returns the text that <see cref="Parse"/> reads.</summary>
    public static string Of(TopicPolicy policy) => string.Join("; ", EntriesOf(policy).Select(static each => $"{each.Key}={each.Value}"));

    private static TopicPolicy WithConfig(TopicPolicy policy, string name, string value)
    {
        bool isDefault = name.StartsWith(Default, StringComparison.Ordinal);
        ConfigKey key = KeyOf(isDefault ? name[Default.Length..] : name);
        if (value.Contains(';', StringComparison.Ordinal))
            throw new FormatException($"{name} cannot contain a semicolon");
        TopicPolicy next = isDefault
            ? policy with
            {
                Defaults = policy.Defaults.SetItem(key.Name, ConfigBound.ParseValue(key, value)),
            }
            : policy with
            {
                Bounds = policy.Bounds.SetItem(key.Name, ConfigBound.Parse(key, value)),
            };
        if (next.Bounds.TryGetValue(key.Name, out ConfigBound? bound) && next.Defaults.TryGetValue(key.Name, out string? given))
        {
            if (!bound.Allows(given))
                throw new FormatException($"the default of {key.Name} is {given}, and its bound allows {bound.Phrase}");
            // A fixed value is its own default.
            if (bound.IsFixed)
                return next with { Defaults = next.Defaults.Remove(key.Name) };
        }

        return next;
    }

    private static ConfigKey KeyOf(string name)
    {
        if (MirrorRules.IsKey(name))
            throw new FormatException($"{name} is set by the cluster itself");
        if (ConfigCatalog.Topic.TryGet(name, out ConfigKey? key))
            return key;
        string? nearest = NearestName.Among(OwnEntries.Concat(ConfigCatalog.Topic.Keys.Select(static each => each.Name)), name);
        throw new FormatException(
            $"'{name}' is neither a topic config nor one of {string.Join(", ", OwnEntries)}"
                + (nearest is null ? "" : $"; did you mean '{nearest}'?")
        );
    }

    private static string TeamOf(TopicPolicy policy, string name)
    {
        if (!IsPlain(name))
            throw new FormatException($"the name of the team '{name}' may have only ASCII letters and digits, '.', '_' and '-'");
        return policy.Prefix is "" or ['_', ..]
            ? throw new FormatException($"the prefix of a team cannot be '{policy.Name}': the cluster's own topics begin with '_'")
            : name;
    }

    private static bool IsPlain(string name) => name.Length > 0 && TopicNames.Reject($"{name}x") is null;

    private static long Number(string name, string text, long min, long max) =>
        ConfigText.TryWhole(text, out long number) && number >= min && number <= max
            ? number
            : throw new FormatException($"{name} is {text}, and must be a whole number from {min} to {max}");

    private static bool Flag(string name, string text) =>
        bool.TryParse(text, out bool flag) ? flag : throw new FormatException($"{name} is {text}, and must be true or false");
}

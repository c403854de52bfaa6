using Moldau.Client.Admin;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Acls;

/// <summary>Selects the ACLs of a source that concern a mirror, and narrows them to what it copies. Pure.</summary>
/// <param name="topics">The topics that are copied.</param>
/// <param name="groups">The patterns of the groups.</param>
/// <param name="here">The entries here. A pattern that is among them needs no narrower ones.</param>
/// <param name="findings">Gets what is narrowed, what stays wide, and what is left out.</param>
internal sealed class AclSelection(IReadOnlyList<string> topics, NamePatterns groups, IReadOnlySet<AclEntry> here, Findings findings)
{
    /// <summary>The principal that stands for all users.</summary>
    public const string Everybody = "User:*";

    // Each wildcard of the source makes one entry for each topic.
    private const int EntriesMax = 100_000;

    private readonly List<AclEntry> wanted = [];

    public static bool IsAllow(AclEntry entry) => entry.Permission == AclPermission.Allow;

    /// <summary>Returns whether an entry applies to one of some principals.</summary>
    public static bool Concerns(AclEntry entry, IReadOnlySet<string> principals) =>
        principals.Contains(entry.Principal) || principals.Contains(Everybody) || (entry.Principal == Everybody && principals.Count > 0);

    /// <summary>Returns whether the name or pattern of an entry includes a resource.</summary>
    public static bool Covers(AclEntry entry, string name) => Names.Of(entry).Contains(new Names(name, false));

    /// <summary>Returns the entries that this cluster should have. Called once.</summary>
    /// <exception cref="MirrorException">They are too many.</exception>
    public List<AclEntry> Select(IEnumerable<AclEntry> source)
    {
        ILookup<ResourceType, AclEntry> byType = source
            .OrderBy(AclText.Of, StringComparer.Ordinal)
            .ToLookup(static each => each.ResourceType);
        HashSet<string> writers = AddTopics(byType[ResourceType.Topic]);
        Add(
            byType[ResourceType.Group].Where(each => !IsAllow(each) || Names.Of(each).IsPrefix || groups.Includes(each.ResourceName)),
            [.. groups.Samples.Select(static each => Names.OfPattern(each.Pattern))]
        );
        // Nothing but their principals connects transactional ids with topics.
        ILookup<bool, AclEntry> ids = byType[ResourceType.TransactionalId].ToLookup(IsAllow);
        AclEntry[] allowed = [.. ids[true].Where(each => Concerns(each, writers))];
        Add([.. ids[false], .. allowed], [.. allowed.Select(Names.Of).Distinct()]);
        if (byType.Contains(ResourceType.Cluster))
            findings.Skip("cluster", "ACLs on the cluster are never copied");
        foreach (string role in wanted.Select(static each => each.Principal).Where(IsRole).Distinct())
            findings.Skip(role, "its ACLs are copied, and its members are not");
        return [.. wanted.Distinct()];

        static bool IsRole(string principal) => principal.StartsWith(RoleEntries.Prefix, StringComparison.Ordinal);
    }

    // Returns the principals that may write to one of the topics.
    private HashSet<string> AddTopics(IEnumerable<AclEntry> entries)
    {
        HashSet<string> copied = [.. topics],
            writers = [];
        foreach (AclEntry entry in entries)
        {
            Names names = Names.Of(entry);
            string[] covered =
                names.IsPrefix ? [.. topics.Where(each => names.Contains(new Names(each, false)))]
                : copied.Contains(names.Text) ? [names.Text]
                : [];
            if (covered.Length > 0 && IsAllow(entry) && entry.Operation is AclOperation.Write or AclOperation.All)
                writers.Add(entry.Principal);
            if (covered.Length == 0 || (names.IsPrefix && here.Contains(entry)))
                continue;
            if (names.IsPrefix)
                findings.Skip(AclText.ResourceOf(entry), "its ACLs are narrowed to each copied topic; add them here to cover other topics");
            Keep(covered.Select(each => new Names(each, false).ApplyTo(entry)));
        }

        return writers;
    }

    private void Add(IEnumerable<AclEntry> entries, Names[] regions)
    {
        foreach (AclEntry entry in entries)
        {
            Names names = Names.Of(entry);
            Names[] parts = Array.Exists(regions, each => each.Contains(names)) ? [names] : Array.FindAll(regions, names.Contains);
            Keep(parts.Select(each => each.ApplyTo(entry)));
            foreach (Names part in parts.Where(static each => each.IsPrefix))
                findings.Skip(AclText.ResourceOf(part.ApplyTo(entry)), "its ACLs are copied, and apply to this cluster's own clients too");
        }
    }

    private void Keep(IEnumerable<AclEntry> entries)
    {
        wanted.AddRange(entries);
        if (wanted.Count > EntriesMax)
            throw MirrorException.Invalid(
                $"they would be more than {EntriesMax}; add the source's wildcard and prefixed ACLs here, so that they need not be narrowed"
            );
    }

    // One name, or all that begin with a text. The wildcard is the empty prefix.
    private readonly record struct Names(string Text, bool IsPrefix)
    {
        public static Names Of(AclEntry entry) =>
            entry.Pattern == PatternType.Prefixed ? new(entry.ResourceName, true)
            : entry.ResourceName == "*" ? new("", true)
            : new(entry.ResourceName, false);

        public static Names OfPattern(string pattern) =>
            pattern.AsSpan().IndexOfAny('*', '?') is >= 0 and var end ? new(pattern[..end], true) : new(pattern, false);

        public bool Contains(Names other) => IsPrefix ? other.Text.StartsWith(Text, StringComparison.Ordinal) : this == other;

        public AclEntry ApplyTo(AclEntry entry) =>
            entry with
            {
                ResourceName = IsPrefix && Text.Length == 0 ? "*" : Text,
                Pattern = IsPrefix && Text.Length > 0 ? PatternType.Prefixed : PatternType.Literal,
            };
    }
}

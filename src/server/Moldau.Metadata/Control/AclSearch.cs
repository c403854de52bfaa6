using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Control;

/// <summary>Finds the entries for the filters of one request, without a look at all entries for each filter.</summary>
internal sealed class AclSearch(AclsImage acls)
{
    private readonly ILookup<string, KeyValuePair<Uuid, Acl>> byName = acls.Entries.ToLookup(static entry => entry.Value.ResourceName);
    private readonly ILookup<string, KeyValuePair<Uuid, Acl>> byPrincipal = acls.Entries.ToLookup(static entry => entry.Value.Principal);
    private readonly ILookup<string, KeyValuePair<Uuid, Acl>> byHost = acls.Entries.ToLookup(static entry => entry.Value.Host);
    private readonly int[] prefixLengths =
    [
        .. acls
            .Entries.Values.Where(static acl => acl.PatternType == PatternType.Prefixed)
            .Select(static acl => acl.ResourceName.Length)
            .Distinct(),
    ];

    /// <summary>Returns the entries that match a filter, ordered by id.</summary>
    public IEnumerable<KeyValuePair<Uuid, Acl>> Find(AclFilter filter) =>
        Choices(filter)
            .MinBy(static parts => parts.Sum(static part => part.Count()))!
            .SelectMany(static part => part)
            .Where(entry => filter.Matches(entry.Value))
            .OrderBy(static entry => entry.Key);

    // Each of these has all matches.
    private IEnumerable<IEnumerable<KeyValuePair<Uuid, Acl>>[]> Choices(AclFilter filter)
    {
        yield return [acls.Entries];
        if (filter.Principal is { } principal)
            yield return [byPrincipal[principal]];
        if (filter.Host is { } host)
            yield return [byHost[host]];
        if (filter.ResourceName is not { } name)
            yield break;
        IEnumerable<string> patterns =
            filter.PatternType == PatternType.Match
                ? prefixLengths.Where(length => length < name.Length).Select(length => name[..length]).Append(Acl.Wildcard)
                : [];
        yield return [.. patterns.Append(name).Distinct().Select(pattern => byName[pattern])];
    }
}

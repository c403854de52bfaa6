using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;
using Moldau.Metadata.Policies;

namespace Moldau.Declarative;

/// <summary>Expands teams, and the readers of topics, to documents with the ACLs, quotas, users and policies that they stand for.</summary>
internal sealed class TeamDocuments
{
    /// <summary>The key of teams at the top of a document.</summary>
    public const string Section = "teams";

    /// <summary>The key of a topic's further readers.</summary>
    public const string Readers = "readers";

    private const string TeamPrefix = "team:";

    private readonly Declared<YamlValue[]> users = new("team");
    private readonly List<(string Topic, YamlValue Reader)> readers = [];

    /// <summary>Gets the readers that were noted, to be passed to <see cref="Expand(string, YamlValue)"/> when all teams are known.</summary>
    public IReadOnlyList<(string Topic, YamlValue Reader)> NotedReaders => readers;

    /// <summary>Returns the document that a team stands for.</summary>
    /// <exception cref="ResourceException">The team is invalid.</exception>
    public YamlValue Expand(YamlEntry team)
    {
        Place place = team.Place;
        YamlFields fields = team.Value.AsFields("prefix", "users", "quota", "policy");
        YamlValue prefix = fields.Require("prefix");
        if (prefix.AsName().Contains('*', StringComparison.Ordinal))
            throw prefix.Place.Error("write the prefix without *, as in 'billing.'");
        YamlValue? listed = fields["users"];
        YamlValue[] members = [.. listed?.Entries?.Select(static each => Text(each.Place, each.Key)) ?? listed?.AsList() ?? []];
        users.Add(team.Key, place, members);
        fields["policy"]?.AsFields(PolicyKind.Keys);
        YamlValue policy = Extend(fields["policy"], place, PolicyText.Team, Text(place, team.Key));
        return YamlValue.MapOf(
            place,
            ("policies", YamlValue.MapOf(prefix.Place, (prefix.AsName(), policy))),
            ("users", listed?.Entries is null ? null : listed),
            ("quotas", fields["quota"] is { } quota ? List(place, members.Select(user => QuotaOf(user, quota))) : null),
            ("acls", List(place, members.Select(user => AclOf(user, ["all"], ResourcesOf(prefix.AsName())))))
        );
    }

    /// <summary>Notes the readers that a topic lists.</summary>
    public void NoteReaders(YamlEntry topic) =>
        readers.AddRange(topic.Value.Find(Readers)?.AsList().Select(each => (topic.Key, each)) ?? []);

    /// <summary>Returns the document that a reader of a topic stands for: a user, a role or <c>team:NAME</c>.</summary>
    /// <exception cref="ResourceException">The reader is invalid.</exception>
    public YamlValue Expand(string topic, YamlValue reader)
    {
        string name = reader.AsName();
        YamlValue[] principals = [reader];
        if (name.StartsWith(TeamPrefix, StringComparison.OrdinalIgnoreCase))
            principals = UsersOf(name[TeamPrefix.Length..].Trim()) ?? throw reader.Place.Error($"the files do not declare the {name}");
        else if (UsersOf(name) is { } members && members.All(each => each.Text != name))
            throw reader.Place.Error($"'{name}' is a team. Write '{TeamPrefix}{name}' for its users, or 'User:{name}'");
        IEnumerable<YamlValue> acls = principals.Select(each => AclOf(each with { Place = reader.Place }, ["read"], [$"topic:{topic}"]));
        return YamlValue.MapOf(reader.Place, ("acls", List(reader.Place, acls)));
    }

    private static string[] ResourcesOf(string prefix) =>
        [$"topic:{prefix}*", $"topic:{TopicPolicy.DeadLetterPrefix}{prefix}*", $"group:{prefix}*", $"transactional-id:{prefix}*"];

    private static YamlValue AclOf(YamlValue user, string[] operations, string[] resources) =>
        YamlValue.MapOf(
            user.Place,
            ("principal", user),
            ("allow", List(user.Place, operations.Select(each => Text(user.Place, each)))),
            ("resource", List(user.Place, resources.Select(each => Text(user.Place, each))))
        );

    // Kafka has no quota that several users share.
    private static YamlValue QuotaOf(YamlValue user, YamlValue quota)
    {
        quota.AsFields(QuotaKind.UserLimitKeys);
        string name = user.AsName().StartsWith("User:", StringComparison.Ordinal) ? user.AsName()["User:".Length..] : user.AsName();
        return Extend(quota, quota.Place, "user", Text(user.Place, name));
    }

    private static YamlValue Extend(YamlValue? map, Place place, string key, YamlValue value) =>
        new(place) { Entries = [new YamlEntry(key, value.Place, value), .. map?.AsMap() ?? []] };

    private static YamlValue Text(Place place, string text) => new(place) { Text = text };

    private static YamlValue List(Place place, IEnumerable<YamlValue> items) => new(place) { Items = [.. items] };

    private YamlValue[]? UsersOf(string team) => users.All.FirstOrDefault(each => each.Name == team).Value;
}

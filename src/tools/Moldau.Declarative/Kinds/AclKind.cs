using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>
/// Manages ACLs and the members of roles, which are ACLs too (docs/design/services.md#roles). An entry may be declared more than once.
/// </summary>
internal sealed class AclKind : ResourceKind
{
    private const int EntriesPerRequest = 1000;

    private readonly OrderedDictionary<AclEntry, Place> declared = [];
    private readonly HashSet<string> declaredUsers = [];
    private readonly List<string> warnings = [];

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["acls", "roles"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems)
    {
        problems.ForEach(document["acls"]?.AsList() ?? [], ReadAcl);
        problems.ForEach(document["roles"]?.AsMap() ?? [], role =>
        {
            foreach (YamlValue member in role.Value.AsList())
                Declare(RoleEntries.Membership(role.Key, member.AsName()), member.Place);
        });
        declaredUsers.UnionWith(document["users"]?.Entries?.Select(static user => user.Key) ?? []);
    }

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (declared.Count + planner.Files.Strimzi.Users.Count == 0 && !Reaches(planner.Pruned))
            return;
        if (await ListAsync(planner.Target) is not { } existing)
        {
            if (declared.Count > 0)
                planner.Lacks(declared.GetAt(0).Value, "ACLs and roles need authorizer.class.name in the configuration of the nodes");
            return;
        }

        foreach (string warning in warnings.Distinct())
            planner.Target.Warn(warning);
        ILookup<Fate, AclEntry> others = existing.Where(entry => !declared.ContainsKey(entry)).ToLookup(entry => FateOf(entry, planner));
        foreach (string principal in others[Fate.LeftToItsUser].Select(static entry => entry.Principal).Distinct())
            planner.Target.Warn($"the ACLs of {principal} stay: they belong to that user, who is not within the scope");
        AclEntry[] added = [.. declared.Keys.Except(existing)],
            removed = [.. others[Fate.Removed], .. others[Fate.RemovedWithConsent]];
        if (added.Length + removed.Length > 0)
            await PlanAsync(existing, added, removed, [.. others[Fate.RemovedWithConsent]], planner);
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        AclEntry[] all = [.. (Reaches(scope) ? await ListAsync(target) ?? [] : []).Where(entry => Includes(scope, entry))];
        IEnumerable<AclProblem?> problems = all.SelectMany(static entry =>
            new[] { AclSyntax.OfEffect(entry), AclSyntax.OfPrincipal(entry) }
        );
        foreach (string reason in problems.Select(static problem => problem?.Reason).OfType<string>().Distinct())
            target.Warn(reason);
        AddList(
            document,
            "acls",
            all.Where(static entry => !IsMember(entry)).GroupBy(static entry => entry with { Operation = AclOperation.All }, Export)
        );
        AddMap(document, "roles", all.Where(IsMember).GroupBy(RoleOf, static (role, members) => (role, TextsOf(members.Select(MemberOf)))));
    }

    private static async Task PlanAsync(
        AclEntry[] existing,
        AclEntry[] added,
        AclEntry[] removed,
        HashSet<AclEntry> shared,
        Planner planner
    )
    {
        await planner.RequireAlterAsync("ACLs and roles");
        Dictionary<AclEntry, string> risks = await LockOut.FindAsync(planner.Target, existing, added, removed);
        ILookup<AclEntry, string>? ids = shared.Count > 0 ? await planner.Admin.AccessIds.OfAclsAsync(planner.Cancellation) : null;
        ResourceChange ChangeOf(ChangeAction action, AclEntry entry) =>
            new(action, IsMember(entry) ? "role" : "acl", IsMember(entry) ? $"{RoleOf(entry)}: {MemberOf(entry)}" : AclText.Of(entry))
            {
                Id = shared.Contains(entry) ? ids![entry].FirstOrDefault() : "",
                Risks =
                    risks.TryGetValue(entry, out string? risk) ? [risk]
                    : shared.Contains(entry) ? ["its user or its resource is outside the scope, and another team's files may declare it"]
                    : [],
            };
        // The first entry on the cluster closes it to all others, so the caller's must be in the same request.
        AddSteps(ChangeAction.Create, added.OrderByDescending(LockOut.Matters), some =>
            planner.Admin.Acls.CreateAsync(some, planner.Cancellation)
        );
        AddSteps(ChangeAction.Delete, removed, some =>
            planner.Admin.Acls.DeleteAllAsync(Array.ConvertAll(some, AclText.Exactly), planner.Cancellation)
        );

        void AddSteps(ChangeAction action, IEnumerable<AclEntry> entries, Func<AclEntry[], Task> run)
        {
            foreach (
                var phase in entries.GroupBy(entry => risks.Count > 0 && LockOut.Matters(entry) ? PlanPhase.LockOut : PlanPhase.Access)
            )
            {
                foreach (AclEntry[] some in phase.Chunk(EntriesPerRequest))
                    planner.Add(
                        new PlanStep([.. some.Select(entry => ChangeOf(action, entry))], () => run(some))
                        {
                            Phase = phase.Key,
                            Request = action == ChangeAction.Create ? new AclsAdded(some) : new AclsDeleted(some),
                        }
                    );
            }
        }
    }

    private static bool Reaches(Scope scope) => scope.Reaches("acl") || scope.Reaches("role");

    private static bool Includes(Scope scope, AclEntry entry) =>
        IsMember(entry) ? scope.Includes("role", RoleOf(entry)) : scope.Includes("acl", NameOf(entry));

    private static string? NameOf(AclEntry entry) =>
        entry.ResourceType == ResourceType.Cluster || entry.ResourceName == Acl.Wildcard ? null : entry.ResourceName;

    // Only what the short form of a role can express.
    private static bool IsMember(AclEntry entry) =>
        RoleEntries.IsMembership(entry)
        && RoleEntries.Membership(RoleOf(entry), MemberOf(entry)) == entry
        && AclSyntax.OfResource(entry) is null;

    private static string RoleOf(AclEntry entry) => entry.Principal[RoleEntries.Prefix.Length..];

    private static string MemberOf(AclEntry entry) => entry.ResourceName + (entry.Pattern == PatternType.Prefixed ? "*" : "");

    private static JsonNode TextsOf(IEnumerable<string> texts) => new JsonArray([.. texts.Select(static text => JsonValue.Create(text))]);

    // Null without an authorizer.
    private static async Task<AclEntry[]?> ListAsync(ResourceTarget target)
    {
        try
        {
            return
            [
                .. (await target.Admin.Acls.DescribeAsync(new(), target.Cancellation))
                    .OrderBy(static entry => entry.Principal, StringComparer.Ordinal)
                    .ThenBy(AclText.ResourceOf, StringComparer.Ordinal)
                    .ThenBy(static entry => entry.Host, StringComparer.Ordinal)
                    .ThenBy(static entry => (entry.Pattern, entry.Permission, entry.Operation)),
            ];
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.SecurityDisabled)
        {
            return null;
        }
    }

    private static JsonNode Export(AclEntry shared, IEnumerable<AclEntry> entries)
    {
        var item = new JsonObject
        {
            ["principal"] = AclSyntax.OfPrincipal(shared) is null ? shared.Principal : new JsonObject { ["literal"] = shared.Principal },
            [shared.Permission == AclPermission.Deny ? "deny" : "allow"] = TextsOf(
                entries.Select(static entry => AclText.Of(entry.Operation))
            ),
            ["resource"] = AclText.ResourceOf(shared),
        };
        if (shared is { Pattern: PatternType.Literal, ResourceName: [_, .., '*'] } || AclSyntax.OfResource(shared) is not null)
        {
            item["resource"] = AclText.ResourceOf(shared with { Pattern = PatternType.Literal });
            item["pattern"] = shared.Pattern == PatternType.Literal ? "literal" : "prefixed";
        }

        if (shared.Host != Acl.Wildcard)
            item["host"] = shared.Host;
        return item;
    }

    // In Moldau's files the owner of a topic decides who reads it, and in Strimzi's a KafkaUser owns its ACLs. The cluster does not record
    // which of them has made an entry, so that one which both may claim is not deleted without consent.
    private Fate FateOf(AclEntry entry, Planner planner)
    {
        (Scope scope, ResourceFiles files) = (planner.Pruned, planner.Files);
        bool hasResource = Includes(scope, entry);
        if (entry.Principal.Split(':', 2) is not ["User", not Acl.Wildcard and var user])
            return hasResource ? Fate.Removed : Fate.Stays;
        // Patterns name the user of a certificate with or without CN=.
        string[] names = user.StartsWith("CN=", StringComparison.Ordinal) ? [user, user[3..]] : [user];
        if (scope.Excludes("acl", NameOf(entry)) || Array.Exists(names, name => scope.Excludes("acl", name)))
            return Fate.Stays;
        // Without a deny ACL the user may do more.
        if (files.Strimzi.Users.Contains(user))
            return entry.Permission == AclPermission.Deny ? Fate.RemovedWithConsent : Fate.Removed;
        if (files.Strimzi.Unmanaged.Contains(("user", user)))
            return Fate.Stays;
        bool hasUser = declaredUsers.Contains(user) || Array.Exists(names, name => scope.Includes("acl", name));
        return (hasResource, hasUser, files.AclsFollowUsers) switch
        {
            (true, true, _) => Fate.Removed,
            (true, false, false) => Fate.RemovedWithConsent,
            (true, false, true) => Fate.LeftToItsUser,
            (false, true, true) when !declaredUsers.Contains(user) => Fate.RemovedWithConsent,
            _ => Fate.Stays,
        };
    }

    private void Declare(AclEntry entry, Place place, bool isLiteralResource = false, bool isLiteralPrincipal = false)
    {
        const string IfReal = ". If the name really has these characters, ";
        if (!isLiteralResource)
            Check(
                AclSyntax.OfResource(entry),
                entry.ResourceType == ResourceType.Topic ? "" : $"{IfReal}write an ACL with 'pattern: literal' or 'pattern: prefixed'"
            );
        if (!isLiteralPrincipal)
            Check(AclSyntax.OfPrincipal(entry), $"{IfReal}write 'principal: {{literal: NAME}}'");
        Check(AclSyntax.OfEffect(entry), "");
        declared.TryAdd(entry, place);

        void Check(AclProblem? problem, string advice)
        {
            if (problem is not null)
                warnings.Add(problem.IsRefused ? throw place.Error(problem.Reason + advice) : $"{place}: {problem.Reason}{advice}");
        }
    }

    private void ReadAcl(YamlValue item)
    {
        YamlFields fields = item.AsFields("principal", "allow", "deny", "resource", "pattern", "host");
        if (fields["allow"] is null == fields["deny"] is null)
            throw item.Place.Error("an ACL needs either 'allow' or 'deny', with its operations");
        PatternType? pattern = fields["pattern"]?.AsChoice(("literal", PatternType.Literal), ("prefixed", PatternType.Prefixed));
        YamlValue principal = fields.Require("principal");
        YamlValue? literal = principal.Entries is null ? null : principal.AsFields("literal").Require("literal");
        foreach (YamlValue resource in fields.Require("resource").AsList())
        {
            (ResourceType type, string name, PatternType shown) = ReadResource(resource);
            foreach (YamlValue operation in (fields["allow"] ?? fields["deny"]!).AsList())
            {
                // With an explicit pattern, a final * is part of the name.
                string whole = pattern is not null && shown == PatternType.Prefixed ? $"{name}*" : name;
                var entry = new AclEntry(
                    type,
                    whole,
                    AclText.Principal((literal ?? principal).AsName()),
                    operation.AsChoice(AclText.Operations)
                )
                {
                    Pattern = pattern ?? shown,
                    Host = fields.IfGiven("host")?.AsName() ?? Acl.Wildcard,
                    Permission = fields["deny"] is null ? AclPermission.Allow : AclPermission.Deny,
                };
                if (entry.Host.Contains('/') && !AclText.ToAcl(entry).HasRange)
                    throw item.Place.Error($"'{entry.Host}' is not a range of addresses such as 10.0.0.0/8");
                Declare(entry, item.Place, pattern is not null, literal is not null);
            }
        }
    }

    private static (ResourceType, string, PatternType) ReadResource(YamlValue resource)
    {
        try
        {
            return AclText.ParseResource(resource.AsName());
        }
        catch (FormatException malformed)
        {
            throw resource.Place.Error(malformed.Message);
        }
    }

    /// <summary>Specifies what happens to an entry that is not declared.</summary>
    private enum Fate
    {
        Stays,
        LeftToItsUser,
        Removed,
        RemovedWithConsent,
    }
}

using System.Globalization;
using Moldau.Broker.Configuration;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Acls;

/// <summary>Copies the ACLs of <see cref="AclSelection"/>, and deletes those that it has created when the source does.</summary>
/// <param name="groups">The patterns of the groups.</param>
internal sealed class AclFollower(NamePatterns groups) : IFollower
{
    private const string NotePrefix = "acl/";
    private const int EntriesPerRequest = 500;

    // An entry that was created and deleted here between two passes has no note. An opposite mirror gets this long to delete its copy.
    private static readonly TimeSpan EchoTime = TimeSpan.FromSeconds(5);

    // When each entry that is about to be created was first missed here.
    private Dictionary<AclEntry, long> missedAt = [];

    /// <inheritdoc/>
    public CopiedKind Kind => CopiedKind.Acl;

    /// <inheritdoc/>
    public TimeSpan RestAfter(TimeSpan pass) => pass * 4;

    /// <inheritdoc/>
    public async Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation)
    {
        (MirrorHost host, string mirror) = (pass.Host, pass.Mirror.Definition.Name);
        if (!host.Allows(pass.Mirror.Owner, AclOperation.Alter, ResourceType.Cluster, AclEntry.ClusterName))
            throw MirrorException.Invalid($"the mirror's owner {pass.Mirror.Owner} lacks 'alter' on the cluster");
        HashSet<AclEntry> here = [.. await ListAsync(host.Here, "this cluster", cancellation)];
        IReadOnlyList<AclEntry> source = await ListAsync(pass.Source, "the source", cancellation);
        // Some hosted services show an empty list instead of an error.
        if (source.Count == 0 && !(await pass.Source.Admin.Acls.ClusterOperationsAsync(cancellation)).Contains(AclOperation.Describe))
            throw MirrorException.Invalid("the source hides its ACLs; the mirror's user needs Describe on the cluster");
        // Also those that the source has lost, or that the owner may no longer write: their readers are revoked all the same.
        List<MirrorTopic> copies = host.TopicsOf(mirror);
        CoordinatorState state = pass.StateLog.State;
        List<string> topics = [.. copies.Where(each => state.EndingOf(each) is null).Select(static each => each.Name)];
        (AclEntry Entry, bool IsOwn)[] noted = [.. NotesIn(state, mirror)];
        (HashSet<string> restored, string[] returning) = FormerCopies(pass, noted.Select(static each => each.Entry), copies);
        topics.AddRange(returning);
        var findings = new Findings(Kind);
        List<AclEntry> wanted = new AclSelection(topics, groups, here, findings).Select(source);
        bool isSuperUser = AuthorizerOptions.From(host.Node.Options.Values).SuperUsers.Contains(Principal.Parse(pass.Mirror.Owner));
        AclRules.CheckDenials(wanted, isSuperUser ? null : pass.Mirror.Owner, here, findings);
        HashSet<string> ended = [.. state.Endings.Keys.Except(topics), .. restored];
        AclPlan plan = AclRules.Plan(wanted, here, noted, ended);
        // Nothing but these notes tells that a restored topic was the mirror's.
        plan.Forgotten.RemoveAll(each => !AclRules.IsShared(each) && restored.Contains(each.ResourceName));
        foreach (AclEntry entry in plan.Kept)
            findings.Skip(
                AclText.ResourceOf(entry),
                $"'{AclText.Of(entry)}' no longer follows, and is kept for the users of topics that have moved; delete it if none needs it"
            );
        foreach (AclEntry entry in plan.Withheld)
            findings.Skip(AclText.ResourceOf(entry), $"'{AclText.Of(entry)}' was deleted here, and is not created again");
        missedAt = plan
            .Created.Where(AclRules.IsDelayed)
            .ToDictionary(static each => each, each => missedAt.GetValueOrDefault(each, host.Time.GetTimestamp()));
        int early = plan.Created.RemoveAll(each =>
            pass.Final.Count == 0 && missedAt.TryGetValue(each, out long at) && host.Time.GetElapsedTime(at) < EchoTime
        );
        await ApplyAsync(pass, plan, cancellation);
        return findings.ToResult(wanted.Count - plan.Withheld.Count - early) with { AsOfMs = pass.BeganMs };
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;

    // The topics that have copied ACLs, and neither a copy nor an ending. A restore makes a copy an ordinary topic, like a failover. A
    // deleted copy returns if the mirror still selects it.
    private static (HashSet<string> Restored, string[] Returning) FormerCopies(
        FollowerPass pass,
        IEnumerable<AclEntry> noted,
        List<MirrorTopic> copies
    )
    {
        ILookup<bool, string> exists = noted
            .Where(static each => !AclRules.IsShared(each))
            .Select(static each => each.ResourceName)
            .Except(copies.Select(static each => each.Name).Concat(pass.StateLog.State.Endings.Keys))
            .ToLookup(name => pass.Host.Image.Topics.Find(name) is not null);
        return ([.. exists[true]], [.. exists[false].Where(pass.Survey.AtSource.ContainsKey)]);
    }

    private static async Task<IReadOnlyList<AclEntry>> ListAsync(KafkaClient client, string side, CancellationToken cancellation)
    {
        try
        {
            return await client.Admin.Acls.DescribeAsync(new AclFilter(), cancellation);
        }
        catch (KafkaException refusal) when (refusal.Code is ErrorCode.SecurityDisabled or ErrorCode.ClusterAuthorizationFailed)
        {
            throw MirrorException.Invalid(
                refusal.Code == ErrorCode.SecurityDisabled
                    ? $"{side} has no authorizer; alter the mirror so that it copies no ACLs"
                    : $"{side} hides its ACLs; the mirror's user needs Describe on the cluster"
            );
        }
    }

    // In this order, no interruption leaves more allowed than before or after the change.
    private static async Task ApplyAsync(FollowerPass pass, AclPlan plan, CancellationToken cancellation)
    {
        AclAdmin acls = pass.Host.Here.Admin.Acls;
        await NoteAsync(plan.Found, [0]);
        await CreateAsync(AclPermission.Deny);
        foreach (AclEntry[] some in plan.Revoked.OrderByDescending(AclSelection.IsAllow).Chunk(EntriesPerRequest))
            await acls.DeleteAllAsync([.. some.Select(AclText.Exactly)], cancellation);
        await NoteAsync(plan.Forgotten, null);
        await CreateAsync(AclPermission.Allow);

        async Task CreateAsync(AclPermission permission)
        {
            foreach (AclEntry[] some in plan.Created.Where(each => each.Permission == permission).Chunk(EntriesPerRequest))
            {
                await NoteAsync(some, [1]);
                await acls.CreateAsync(some, cancellation);
            }
        }

        Task NoteAsync(IEnumerable<AclEntry> entries, byte[]? value)
        {
            string mirror = pass.Mirror.Definition.Name;
            IEnumerable<string> names = entries.Select(NameOf).Where(name => pass.StateLog.State.Note(mirror, name)?[0] != value?[0]);
            return pass.StateLog.ChangeInStepsAsync(names.Select(name => StateRecord.Note(mirror, name, value)), cancellation);
        }
    }

    private static string NameOf(AclEntry entry) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{NotePrefix}{(int)entry.ResourceType}/{(int)entry.Pattern}/{(int)entry.Operation}/{(int)entry.Permission}/"
                + $"{Uri.EscapeDataString(entry.ResourceName)}/{Uri.EscapeDataString(entry.Principal)}/{Uri.EscapeDataString(entry.Host)}"
        );

    private static IEnumerable<(AclEntry, bool)> NotesIn(CoordinatorState state, string mirror) =>
        from name in state.NotesOf(mirror)
        where name.StartsWith(NotePrefix, StringComparison.Ordinal)
        let parts = Array.ConvertAll(name.Split('/'), Uri.UnescapeDataString)
        let codes = Array.ConvertAll(parts[1..5], static each => int.Parse(each, CultureInfo.InvariantCulture))
        select (
            new AclEntry((ResourceType)codes[0], parts[5], parts[6], (AclOperation)codes[2])
            {
                Pattern = (PatternType)codes[1],
                Permission = (AclPermission)codes[3],
                Host = parts[7],
            },
            state.Note(mirror, name) is [1, ..]
        );
}

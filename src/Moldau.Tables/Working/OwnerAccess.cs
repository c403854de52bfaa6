using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.Tables.Definitions;
using AclFilter = Moldau.Security.Authorization.AclFilter;

namespace Moldau.Tables.Working;

/// <summary>Represents whether the owner of a table may read its topic.</summary>
/// <param name="HasAcl">Whether an ACL allows it.</param>
/// <param name="Unchecked">Why the present answer is unknown; null if it is known. Lost access then stays lost.</param>
internal readonly record struct OwnerVerdict(bool HasAcl = false, bool IsLost = false, string? Unchecked = null);

/// <summary>Evaluates the ACLs of the cluster for the owners of tables, whatever the worker itself may read. Thread-safe.</summary>
internal sealed class OwnerAccess(WorkerContext context)
{
    // A refusal is an error in the metrics and the audit log of a broker, so the question is repeated less often.
    private const int RefusalIntervals = 30;

    private readonly Turnstile turns = new();
    private ClusterAcls? latest;

    /// <param name="table">A table with an owner.</param>
    /// <param name="since">A time before which the ACLs must not have been read.</param>
    /// <param name="status">The status of the table, with the results of earlier checks.</param>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<OwnerVerdict> JudgeAsync(StoredTable table, DateTimeOffset since, TableStatus status, CancellationToken cancellation)
    {
        ClusterAcls acls = await turns.RunAsync(
            async () => latest is { } known && known.Time >= since && IsRecent(known) ? known : latest = await ReadAsync(cancellation),
            cancellation
        );
        (string owner, string topic) = (table.Definition.Owner!, table.Definition.Topic);
        if (acls.Refusal == ErrorCode.SecurityDisabled)
            return default;
        bool wasLost = status.DeniedOwner == owner && table.OwnerBasis != AccessBasis.SuperUser;
        if (acls.Authorizer is null)
            return new(IsLost: wasLost, Unchecked: "the worker cannot read the ACLs, for which it needs Describe on the cluster");
        if (new Access(Principal.Parse(owner), "", acls.Authorizer).Allows(AclOperation.Read, ResourceType.Topic, topic))
            return new(HasAcl: true);
        var ofTopic = new AclFilter(ResourceType.Topic, topic, PatternType.Match, null, null, AclOperation.Any, AclPermission.Any);
        return table.OwnerBasis switch
        {
            AccessBasis.SuperUser => default,
            AccessBasis.AclOrOpenTopic when !acls.Entries.Any(ofTopic.Matches) => default,
            AccessBasis.Unknown when status.AclHolder != owner && !wasLost => new(
                Unchecked: $"no ACL has allowed {owner} to read '{topic}', and the brokers do not show their super users"
            ),
            _ => new(IsLost: true),
        };
    }

    // An owner has no address: access from any one is enough.
    private static ClusterAcls Index(DateTimeOffset time, IReadOnlyList<AclEntry> described)
    {
        Acl[] entries =
        [
            .. from entry in described
            where entry.ResourceType is ResourceType.Topic or ResourceType.User
            select new Acl(
                entry.ResourceType,
                entry.ResourceName,
                entry.Pattern,
                entry.Principal,
                entry.Host,
                entry.Operation,
                entry.Permission
            ),
        ];
        var authorizer = new AclAuthorizer([], allowsWithoutAcls: false);
        authorizer.Change(
            [],
            [
                .. entries
                    .Where(static acl => acl.Permission == AclPermission.Allow || acl.Host == Acl.Wildcard)
                    .Select(static acl => acl with { Host = Acl.Wildcard })
                    .Distinct(),
            ]
        );
        authorizer.CompleteLoad();
        return new ClusterAcls(time, ErrorCode.None, entries, authorizer);
    }

    private bool IsRecent(ClusterAcls acls) =>
        context.Now - acls.Time < context.Pacing.Access * (acls.Refusal == ErrorCode.None ? 1 : RefusalIntervals);

    private async Task<ClusterAcls> ReadAsync(CancellationToken cancellation)
    {
        DateTimeOffset time = context.Now;
        try
        {
            IReadOnlyList<AclEntry> described = await context.Client.Admin.Acls.DescribeAsync(new(), cancellation);
            return await context.ComputeAsync(() => Index(time, described));
        }
        catch (KafkaException e)
            when (e.Code is ErrorCode.SecurityDisabled or ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion)
        {
            return new ClusterAcls(time, e.Code, [], null);
        }
    }

    private sealed record ClusterAcls(DateTimeOffset Time, ErrorCode Refusal, Acl[] Entries, AclAuthorizer? Authorizer);
}

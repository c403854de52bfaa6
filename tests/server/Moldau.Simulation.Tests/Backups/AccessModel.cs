using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Creates a user and an ACL, deletes them by mistake, and checks that a restored cluster has those of its time.</summary>
internal sealed class AccessModel(SavedCluster cluster)
{
    private const string User = "carol";

    private Mistake? aclDeletion,
        userDeletion;

    /// <summary>Gets or sets whether a broker has run without the secret, so that a deleted user may return.</summary>
    public bool HasLostSecret { get; set; }

    public async Task CreateAsync()
    {
        await cluster.Client.Admin.ScramUsers.SetAsync(User, "her password");
        await cluster.Client.Admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, "input", $"User:{User}", AclOperation.Read)]);
    }

    public async Task BlunderAsync(SimulatedProcess process, KafkaClient client)
    {
        await PointModel.RestAsync(process, 40_000);
        aclDeletion = new Mistake(MistakeKind.Deletion, cluster.NowMs);
        await ManagedClient.AskAsync(process, () => client.Admin.Acls.DeleteAsync(new AclFilter()));
        aclDeletion.DoneMs = cluster.NowMs;
        await PointModel.RestAsync(process, 40_000);
        userDeletion = new Mistake(MistakeKind.Deletion, cluster.NowMs);
        await ManagedClient.AskAsync(process, async () =>
        {
            try
            {
                await client.Admin.ScramUsers.DeleteAsync(User, "SCRAM-SHA-512");
            }
            catch (KafkaException failure) when (failure.Code == ErrorCode.ResourceNotFound)
            {
                // The answer to an earlier attempt was lost.
            }

            return true;
        });
        userDeletion.DoneMs = cluster.NowMs;
    }

    /// <summary>Checks a cluster that has everything from before one time, and nothing from after another.</summary>
    public async Task CheckAsync(SavedCluster restored, long fromMs, long toMs)
    {
        Check("ACL", (await restored.Client.Admin.Acls.DescribeAsync(new AclFilter())).Count > 0, aclDeletion, mayReturn: false);
        Check("user", (await restored.Client.Admin.ScramUsers.ListAsync()).Count > 0, userDeletion, HasLostSecret);

        void Check(string what, bool exists, Mistake? deletion, bool mayReturn)
        {
            if (exists ? deletion?.DoneMs < fromMs && !mayReturn : !(deletion?.BeganMs <= toMs))
                throw new BrokenPromiseException($"the restore {(exists ? "has the deleted" : "lacks the")} {what}");
        }
    }
}

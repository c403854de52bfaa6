using Microsoft.Extensions.Logging;
using Moldau.Security;

namespace Moldau.Broker.Quorum.Network;

/// <summary>
/// Reports voters that this replica refuses because they are no super users. Access control entries are in the metadata log, which has no
/// leader until the voters serve each other. Only this side knows the user: the caller gets an error without a reason. Thread-safe.
/// </summary>
internal sealed class RefusedVoters(ILogger logger)
{
    // More than a quorum has voters. Anybody who reaches the listener can ask for a vote.
    private const int UsersMax = 16;

    private readonly Lock gate = new();
    private readonly List<Principal> users = [];

    /// <summary>Gets why this replica refuses voters; null if it has refused none.</summary>
    public string? Reason
    {
        get
        {
            lock (gate)
                return users.Count == 0 ? null : $"super.users of this node lacks {string.Join(" and ", users)}";
        }
    }

    /// <summary>Logs the first refusal of each user.</summary>
    public void Report(Access caller)
    {
        lock (gate)
        {
            if (users.Count == UsersMax || users.Contains(caller.Principal))
                return;
            users.Add(caller.Principal);
        }

        logger.VoterIsNoSuperUser(caller.Host, caller.Principal.ToString());
    }
}

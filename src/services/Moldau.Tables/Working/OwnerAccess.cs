using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Tables.Working;

/// <summary>Represents whether the owner of a table may read its topic.</summary>
/// <param name="HasAcl">Whether an ACL is known to allow it, where the brokers do not decide.</param>
/// <param name="Unchecked">Why the present answer is unknown; null if it is known. Lost access then stays lost.</param>
internal readonly record struct OwnerVerdict(bool HasAcl = false, bool IsLost = false, string? Unchecked = null);

/// <summary>
/// Asks the brokers what the owners of tables may do, whatever the worker itself may (docs/design/services.md#permissions). Thread-safe.
/// </summary>
internal sealed class OwnerAccess(WorkerContext context)
{
    // A refusal is an error in the metrics and the audit log of a broker, so the question is repeated less often.
    private const int RefusalIntervals = 30;

    private const int AnswersMax = 10_000;

    private readonly Lock gate = new();
    private readonly Dictionary<(string Owner, AclOperation Operation, string Topic), Answer> answers = [];
    private Answer? refusal;

    /// <param name="table">A table with an owner.</param>
    /// <param name="since">A time before which the brokers must not have been asked.</param>
    /// <param name="status">The status of the table, with the results of earlier checks.</param>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<OwnerVerdict> JudgeAsync(
        TableDefinition table,
        DateTimeOffset since,
        TableStatus status,
        CancellationToken cancellation
    )
    {
        string owner = table.Owner!;
        bool wasLost = status.DeniedOwner == owner;
        return await AskAsync(owner, AclOperation.Read, table.Topic, since, cancellation) switch
        {
            { Refusal: ErrorCode.SecurityDisabled } => default,
            { Refusal: not ErrorCode.None } => new(
                IsLost: wasLost,
                Unchecked: "the worker cannot read the ACLs, for which it needs Describe on the cluster"
            ),
            { Decision: { IsAllowed: true } allowed } => new(HasAcl: !allowed.IsExact),
            // An owner who has never had an ACL may be a super user.
            { Decision.IsExact: false } when status.AclHolder != owner && !wasLost => new(
                Unchecked: $"no ACL has allowed {owner} to read '{table.Topic}', and the brokers do not show their super users"
            ),
            _ => new(IsLost: true),
        };
    }

    /// <summary>Returns whether the brokers are known to refuse an owner an operation on a topic.</summary>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public async Task<bool> IsRefusedAsync(string owner, AclOperation operation, string topic, CancellationToken cancellation) =>
        await AskAsync(owner, operation, topic, since: default, cancellation) is { Decision: { IsExact: true, IsAllowed: false } };

    private async Task<Answer> AskAsync(
        string owner,
        AclOperation operation,
        string topic,
        DateTimeOffset since,
        CancellationToken cancellation
    )
    {
        DateTimeOffset now = context.Now;
        lock (gate)
        {
            if (refusal is { } last && last.Time >= since && now - last.Time < context.Pacing.Access * RefusalIntervals)
                return last;
            // A denial is asked about again, so that a replay of error rows finds an ACL that was added a moment ago.
            if (
                answers.GetValueOrDefault((owner, operation, topic)) is { Decision: not { IsExact: true, IsAllowed: false } } known
                && known.Time >= since
                && now - known.Time < context.Pacing.Access
            )
                return known;
        }

        try
        {
            var answer = new Answer(
                now,
                await context.Client.Admin.Acls.CheckAsync(owner, operation, ResourceType.Topic, topic, cancellation)
            );
            lock (gate)
            {
                if (answers.Count >= AnswersMax)
                    answers.Clear();
                refusal = null;
                return answers[(owner, operation, topic)] = answer;
            }
        }
        catch (KafkaException e)
            when (e.Code is ErrorCode.SecurityDisabled or ErrorCode.ClusterAuthorizationFailed or ErrorCode.UnsupportedVersion)
        {
            lock (gate)
                return refusal = new Answer(now, default, e.Code);
        }
    }

    private sealed record Answer(DateTimeOffset Time, AccessDecision Decision, ErrorCode Refusal = ErrorCode.None);
}

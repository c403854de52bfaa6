using Moldau.Client;
using Moldau.Runtime;

namespace Moldau.Web.Visitors;

/// <summary>
/// Represents a check of a login or of permissions that the cluster was asked for. Its silence shows an outage long before the client gives
/// up.
/// </summary>
/// <param name="answer">Completes with the answer. A refusal of the login is a <see cref="PageException"/>.</param>
/// <param name="scheduler">The clock.</param>
internal sealed class ClusterQuestion(Task answer, IScheduler scheduler)
{
    /// <summary>
    /// How long a login or permission that the cluster has confirmed still allows to read schemas by id while it does not answer.
    /// </summary>
    public static readonly TimeSpan OutageTime = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly long askedAt = scheduler.Time.GetTimestamp();

    /// <summary>Gets whether the client still waits for the answer.</summary>
    public bool IsOpen => !answer.IsCompleted;

    /// <summary>Gets whether the answer should have come.</summary>
    public bool IsOverdue => IsOpen && Left <= TimeSpan.Zero;

    private TimeSpan Left => Patience - scheduler.Time.GetElapsedTime(askedAt);

    /// <summary>Returns whether the cluster is away: its answer is overdue, or it cannot be reached. A refusal is an answer.</summary>
    public async Task<bool> IsUnansweredAsync()
    {
        if (Left is { Ticks: > 0 } left)
            await answer.EndsWithinAsync(left, scheduler);
        return IsOpen || answer.Exception?.InnerException is KafkaException;
    }
}

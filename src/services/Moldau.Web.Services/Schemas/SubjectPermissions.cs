using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Web.Visitors;

namespace Moldau.Web.Schemas;

/// <summary>
/// Knows what a user of the schema registry may do, as the brokers of the cluster decide it. Their answers count for a few seconds, and are
/// kept longer for an outage. Thread-safe.
/// </summary>
/// <param name="user">The name of the user.</param>
/// <param name="client">The client as this user, which is disposed with this object.</param>
/// <param name="scheduler">The clock.</param>
internal sealed class SubjectPermissions(string user, KafkaClient client, IScheduler scheduler) : IClusterUser
{
    private const int TopicsMax = 100_000;

    /// <summary>How long an answer of the brokers counts.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(3);

    // The cluster has an empty name.
    private readonly ConcurrentDictionary<string, (IReadOnlyList<AclOperation> Allowed, long AskedAt)> known = new(StringComparer.Ordinal);

    private volatile ClusterQuestion? oldest;

    /// <summary>Gets the name of the user.</summary>
    public string User => user;

    /// <inheritdoc/>
    public KafkaClient Client => client;

    /// <summary>
    /// Gets whether the brokers have left a question unanswered for too long, so that there is no point in asking another.
    /// </summary>
    public bool IsClusterSilent => oldest is { IsOverdue: true };

    /// <summary>Returns what the user could do with a topic, or with the cluster if the name is empty; null if that is unknown.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="age">How long ago the brokers may have said it.</param>
    public IReadOnlyList<AclOperation>? Find(string topic, TimeSpan age) =>
        known.TryGetValue(topic, out (IReadOnlyList<AclOperation> Allowed, long AskedAt) found)
        && scheduler.Time.GetElapsedTime(found.AskedAt) < age
            ? found.Allowed
            : null;

    /// <summary>Notes that a request waits for the brokers.</summary>
    public ClusterQuestion Watch(Task answer)
    {
        var question = new ClusterQuestion(answer, scheduler);
        if (oldest is not { IsOpen: true })
            oldest = question;
        return question;
    }

    /// <summary>
    /// Asks the brokers, and returns what the user may do with each topic, and with the cluster if one of the names is empty.
    /// </summary>
    /// <exception cref="KafkaException">No broker responds.</exception>
    /// <exception cref="PageException">The login has ended.</exception>
    public async Task<IReadOnlyDictionary<string, IReadOnlyList<AclOperation>>> AskAsync(
        IReadOnlyCollection<string> topics,
        CancellationToken cancellation
    )
    {
        // A topic without an answer is one that the user must not know.
        Dictionary<string, IReadOnlyList<AclOperation>> answers = topics.ToDictionary(
            static topic => topic,
            static IReadOnlyList<AclOperation> (_) => [],
            StringComparer.Ordinal
        );
        long now = scheduler.Time.GetTimestamp();
        try
        {
            if (answers.ContainsKey(""))
                answers[""] = await client.Admin.Acls.ClusterOperationsAsync(cancellation);
            string[] named = [.. topics.Where(static topic => topic.Length > 0)];
            foreach (
                (string topic, IReadOnlyList<AclOperation> allowed) in await client.Admin.Acls.TopicOperationsAsync(named, cancellation)
            )
                answers[topic] = allowed;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SaslAuthenticationFailed)
        {
            known.Clear();
            throw new PageException(401, $"This login has ended: {e.Message}");
        }

        if (known.Count > TopicsMax)
            known.Clear();
        foreach ((string topic, IReadOnlyList<AclOperation> allowed) in answers)
            known[topic] = (allowed, now);
        return answers;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => client.DisposeAsync();
}

using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Looks for the topics of a regular expression, for the classic protocol: its brokers know names only. Lists the topics of the cluster
/// every <see cref="ClientOptions.MetadataMaxAge"/>. Used by the consumer's caller only.
/// </summary>
internal sealed class TopicPattern
{
    private readonly Cluster cluster;
    private readonly Regex pattern;
    private readonly TopicAdmin topics;
    private readonly BackgroundTask listing;
    private long? listedAt;
    private volatile HashSet<string>? found;
    private HashSet<string> known = [];
    private KafkaException? failure;

    /// <exception cref="ArgumentException">The expression is invalid.</exception>
    public TopicPattern(Cluster cluster, string pattern, Signal work)
    {
        this.cluster = cluster;
        // As with RE2 in the brokers, an expression cannot take exponential time, and has to match the whole name.
        this.pattern = new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        topics = new TopicAdmin(new AdminRequests(cluster));
        listing = new BackgroundTask(cluster.Scheduler, work);
    }

    /// <summary>Returns the topics if they have changed; otherwise null. Starts to list them again when that is due.</summary>
    /// <exception cref="KafkaException">The topics cannot be listed, and a retry would not help.</exception>
    public IReadOnlySet<string>? TakeChange()
    {
        if (Interlocked.Exchange(ref failure, null) is { } error)
            throw error;
        TimeProvider time = cluster.Scheduler.Time;
        if (!listing.IsRunning && (listedAt is not { } last || time.GetElapsedTime(last) >= cluster.Options.MetadataMaxAge))
        {
            listedAt = time.GetTimestamp();
            listing.Start("topics of a pattern", ListAsync);
        }

        // If all topics were deleted, the consumer waits for the next ones as a member of its group.
        if (found is not { Count: > 0 } now || now.SetEquals(known))
            return null;
        return known = now;
    }

    private async Task ListAsync()
    {
        try
        {
            found =
            [
                .. from topic in await topics.ListAsync()
                where topic.Error == ErrorCode.None && !topic.IsInternal && pattern.IsMatch(topic.Name)
                select topic.Name,
            ];
        }
        catch (Exception e)
        {
            KafkaException reason = KafkaException.ToCaller(e, "the list of topics for a pattern");
            if (!reason.IsRetriable)
                Volatile.Write(ref failure, reason);
        }
    }
}

using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>
/// Looks up the session timeout of a group with the consumer protocol, which the brokers set and heartbeats do not contain. One call at a
/// time.
/// </summary>
internal sealed class GroupSession(Cluster cluster, GroupConnection connection, ConsumerOptions options)
{
    private const string Key = "consumer.session.timeout.ms";

    private long ticks = options.SessionTimeout.Ticks;
    private Deadline known = new(cluster.Scheduler.Time, TimeSpan.Zero);

    /// <summary>Gets the last result of <see cref="GetAsync"/>. Thread-safe.</summary>
    public TimeSpan Last => new(Volatile.Read(ref ticks));

    /// <summary>Returns the timeout, or <see cref="ConsumerOptions.SessionTimeout"/> if the coordinator does not tell it.</summary>
    public async Task<TimeSpan> GetAsync(CancellationToken cancellation)
    {
        if (!known.IsExpired)
            return Last;
        try
        {
            Volatile.Write(ref ticks, (await RequestAsync(cancellation)).Ticks);
            known = new Deadline(cluster.Scheduler.Time, cluster.Options.MetadataMaxAge);
        }
        catch (KafkaException e)
        {
            // Brokers log each request that they deny.
            known = new Deadline(cluster.Scheduler.Time, e.IsRetriable ? TimeSpan.Zero : Timeout.InfiniteTimeSpan);
            cluster.Logger.SessionUnknown(options.GroupId!, Last, e.Message);
        }

        return Last;
    }

    private async Task<TimeSpan> RequestAsync(CancellationToken cancellation)
    {
        var request = new DescribeConfigsRequest();
        DescribeConfigsRequest.DescribeConfigsResource group = request.Resources.Add();
        (group.ResourceType, group.ResourceName, group.ConfigurationKeys) = ((sbyte)ConfigResourceType.Group, options.GroupId!, [Key]);
        DescribeConfigsResponse response = await connection.SendAsync(
            _ => request,
            ApiKey.DescribeConfigs,
            short.MaxValue,
            static (DescribeConfigsResponse answer) => (ErrorCode)answer.Results.Select(static each => each.ErrorCode).FirstOrDefault(),
            Last / 2,
            cancellation
        );
        string? value = response.Results.SelectMany(static each => each.Configs).FirstOrDefault(static each => each.Name == Key)?.Value;
        return int.TryParse(value, CultureInfo.InvariantCulture, out int timeoutMs) && timeoutMs > 0
            ? TimeSpan.FromMilliseconds(timeoutMs)
            : throw new KafkaException(ErrorCode.InvalidConfig, "the coordinator has returned no value");
    }
}

using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Creates the topics of a source task by <c>topic.creation.*</c> (KIP-158), and records that it uses them. Not thread-safe.</summary>
internal sealed class SourceTopics(JobRunner job) : IAsyncDisposable
{
    private const int KnownMax = 100_000;

    private readonly TopicGroups? creation = job.Settings.Source.Creation;
    private readonly HashSet<string> existing = [],
        recent = [];
    private KafkaClient? admin;

    private KafkaClient Client =>
        admin ??= job.Worker.Connect(job.Settings.Clients.Client(ClientSettings.Admin, $"connector-adminclient-{job.Id.ToKey()}"));

    /// <summary>Returns whether a topic needs no <see cref="PrepareAsync"/>.</summary>
    public bool IsPrepared(string topic) => recent.Contains(topic);

    /// <summary>Creates a topic if it is missing, and records its use.</summary>
    public async Task PrepareAsync(string topic)
    {
        if (!existing.Contains(topic) && creation is not null)
            await TopicSetup.CreateAsync(Client.Admin, creation.Define(topic), job.Stopping);
        if (existing.Count >= KnownMax)
            existing.Clear();
        existing.Add(topic);
        recent.Add(topic);
        job.Herder.Statuses.Track(job.Id, topic);
    }

    /// <summary>Returns whether a topic is compacted, or will be once it is created. Without the permission to ask, it is taken not to be.</summary>
    public async Task<bool> IsCompactedAsync(string topic, CancellationToken cancellation)
    {
        string? policy;
        try
        {
            policy = await TopicSetup.FindPolicyAsync(Client.Admin, topic, cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            policy = creation?.Define(topic).Configs?.GetValueOrDefault("cleanup.policy");
        }

        return policy?.Contains("compact", StringComparison.Ordinal) == true;
    }

    /// <summary>Returns the number of partitions that a topic has, or will have once it is created. It is 1 if Kafka does not tell.</summary>
    public async Task<int> CountPartitionsAsync(string topic, CancellationToken cancellation)
    {
        TopicAdmin topics = Client.Admin.Topics;
        int count = (await topics.DescribeAsync([topic], cancellation))[0].Partitions.Count;
        if (count > 0)
            return count;
        NewTopic planned = creation?.Define(topic) ?? new(topic, -1, -1);
        return Math.Max(1, (await topics.CreateAsync([planned], validateOnly: true, cancellation))[0].Partitions);
    }

    /// <summary>Makes the next record of each topic record its use again, because a request may have reset the topics.</summary>
    public void Forget() => recent.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => admin?.DisposeAsync() ?? default;
}

using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Java;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Creates the topics of a source task by <c>topic.creation.*</c> (KIP-158), and records that it uses them. Not thread-safe.</summary>
internal sealed class SourceTopics(JobRunner job) : IAsyncDisposable
{
    private const int KnownMax = 100_000;

    private readonly ConnectConfig values = job.Settings.Values;
    private readonly HashSet<string> existing = [],
        recent = [];
    private readonly bool createsTopics =
        job.Worker.Config.Values.GetBoolean("topic.creation.enable")
        && job.Settings.Values.WithPrefix(ConnectorKeys.Creation).Keys.Any(static key => key != "enable");
    private KafkaClient? admin;

    private KafkaClient Client =>
        admin ??= job.Worker.Connect(job.Settings.Clients.Client(ClientSettings.Admin, $"connector-adminclient-{job.Id.ToKey()}"));

    /// <summary>Returns how a topic is created: by the first group that includes it, or by the default group.</summary>
    public static NewTopic Define(ConnectConfig values, string topic)
    {
        const string Default = ConnectorKeys.Creation + "default.";
        string group = values
            .GetList(ConnectorKeys.Creation + "groups")
            .Select(static alias => $"{ConnectorKeys.Creation}{alias}.")
            .FirstOrDefault(prefix => Matches(prefix + "include") && !Matches(prefix + "exclude"), Default);
        return new NewTopic(topic, Number("partitions"), (short)Number("replication.factor"))
        {
            Configs = values
                .WithPrefix(group)
                .Where(static pair => pair.Key is not ("include" or "exclude" or "partitions" or "replication.factor"))
                .ToDictionary(),
        };

        bool Matches(string key) => values.GetList(key).Any(pattern => new JavaRegex(pattern).Matches(topic));

        int Number(string key) => Array.Find([group + key, Default + key], values.IsSet) is { } set ? values.GetInt(set) : -1;
    }

    /// <summary>Returns whether a topic needs no <see cref="PrepareAsync"/>.</summary>
    public bool IsPrepared(string topic) => recent.Contains(topic);

    /// <summary>Creates a topic if it is missing, and records its use.</summary>
    public async Task PrepareAsync(string topic)
    {
        if (!existing.Contains(topic) && createsTopics)
            await TopicSetup.CreateAsync(Client.Admin, Define(values, topic), job.Stopping);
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
            policy = createsTopics ? Define(values, topic).Configs?.GetValueOrDefault("cleanup.policy") : null;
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
        NewTopic planned = createsTopics ? Define(values, topic) : new(topic, -1, -1);
        return Math.Max(1, (await topics.CreateAsync([planned], validateOnly: true, cancellation))[0].Partitions);
    }

    /// <summary>Makes the next record of each topic record its use again, because a request may have reset the topics.</summary>
    public void Forget() => recent.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => admin?.DisposeAsync() ?? default;
}

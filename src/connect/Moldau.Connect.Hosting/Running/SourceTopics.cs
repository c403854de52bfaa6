using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Java;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Creates the topics of a source task by <c>topic.creation.*</c> (KIP-158), and records that it uses them. Not thread-safe.</summary>
internal sealed class SourceTopics(JobRunner job) : IAsyncDisposable
{
    private const int KnownMax = 100_000;

    private readonly ConnectConfig values = job.Settings.Values;
    private readonly HashSet<string> existing = [],
        recent = [];
    private KafkaClient? admin;

    private bool CreatesTopics =>
        job.Worker.Config.Values.GetBoolean("topic.creation.enable")
        && values.WithPrefix(ConnectorKeys.Creation).Keys.Any(static key => key != "enable");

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

        int Number(string key) =>
            values.IsSet(group + key) ? values.GetInt(group + key)
            : values.IsSet(Default + key) ? values.GetInt(Default + key)
            : -1;
    }

    /// <summary>Returns whether a topic needs no <see cref="PrepareAsync"/>.</summary>
    public bool IsPrepared(string topic) => recent.Contains(topic);

    /// <summary>Creates a topic if it is missing, and records its use.</summary>
    public async Task PrepareAsync(string topic)
    {
        if (!existing.Contains(topic) && CreatesTopics)
        {
            admin ??= job.Worker.Connect(job.Settings.Clients.Client(ClientSettings.Admin, $"connector-adminclient-{job.Id.ToKey()}"));
            await TopicSetup.CreateAsync(admin.Admin, Define(values, topic), job.Stopping);
        }

        if (existing.Count >= KnownMax)
            existing.Clear();
        existing.Add(topic);
        recent.Add(topic);
        job.Herder.Statuses.Track(job.Id, topic);
    }

    /// <summary>Makes the next record of each topic record its use again, because a request may have reset the topics.</summary>
    public void Forget() => recent.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => admin?.DisposeAsync() ?? default;
}

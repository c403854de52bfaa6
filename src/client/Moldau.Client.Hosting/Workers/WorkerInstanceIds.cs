using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Consuming;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents a worker of a consumer group that the application has added to a client.</summary>
internal sealed class WorkerRegistration(string client, WorkerSettings settings)
{
    public string Client => client;

    public WorkerSettings Settings => settings;
}

/// <summary>
/// Gives workers of an application names of their own if they have the same group and <c>group.instance.id</c>, because they would fence each
/// other. The names follow from the topics, so that they are the same after a restart.
/// </summary>
internal sealed class WorkerInstanceIds
{
    private readonly Dictionary<WorkerRegistration, ConsumerOptions> options = [];

    public WorkerInstanceIds(IServiceProvider services)
    {
        WorkerRegistration[] workers = [.. services.GetServices<WorkerRegistration>()];
        foreach (WorkerRegistration worker in workers)
            options[worker] = services.GetRequiredKeyedService<KafkaSource>(worker.Client).ConsumerOptionsOf(worker.Settings);
        RefuseSharedRetryTopics(workers);
        HashSet<(string? Group, string? Id)> taken = [.. workers.Select(MemberOf)];
        WorkerRegistration[] colliding =
        [
            .. workers.GroupBy(MemberOf).Where(static same => same.Key.Id is not null && same.Count() > 1).SelectMany(static same => same),
        ];
        foreach (WorkerRegistration worker in colliding)
        {
            (string? group, string? configured) = MemberOf(worker);
            string id = $"{configured}-{worker.Settings.Topic}";
            for (int number = 2; !taken.Add((group, id)); number++)
                id = $"{configured}-{worker.Settings.Topic}-{number}";
            options[worker] = options[worker] with { GroupInstanceId = id };
        }
    }

    /// <summary>Returns the settings of a worker with its name.</summary>
    public WorkerSettings SettingsOf(WorkerRegistration worker) => worker.Settings with { ChangeConsumer = _ => options[worker] };

    // The group would divide the partitions of the topic among the workers, regardless of who wrote the records.
    private void RefuseSharedRetryTopics(WorkerRegistration[] workers)
    {
        var shared =
            from one in workers
            from other in workers
            where
                one.Client == other.Client
                && options[one].GroupId == options[other].GroupId
                && !one.Settings.Topics.SequenceEqual(other.Settings.Topics)
            from stage in one.Settings.RetryTopics
            where other.Settings.Subscription.Contains(stage.Topic)
            select $"the workers of group '{options[one].GroupId}' for topics '{one.Settings.Topic}' and '{other.Settings.Topic}' both read the retry topic '{stage.Topic}', and would get each other's records: give each its own retry topic, or let one worker read both topics with AlsoRead";
        if (shared.FirstOrDefault() is { } reason)
            throw new InvalidOperationException(reason);
    }

    private (string? Group, string? Id) MemberOf(WorkerRegistration worker) => (options[worker].GroupId, options[worker].GroupInstanceId);
}

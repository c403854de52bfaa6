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

    private (string? Group, string? Id) MemberOf(WorkerRegistration worker) => (options[worker].GroupId, options[worker].GroupInstanceId);
}

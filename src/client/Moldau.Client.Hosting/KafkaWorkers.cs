using Moldau.Client.Hosting.Workers;

namespace Moldau.Client.Hosting;

/// <summary>
/// Pauses and resumes the workers of this process. A paused worker stays in its group, keeps its partitions, and starts no further handler.
/// It is a singleton among the services of an application with workers. Thread-safe.
/// </summary>
public sealed class KafkaWorkers
{
    private readonly WorkerSwitch[] workers;

    internal KafkaWorkers(IEnumerable<WorkerSwitch> workers) => this.workers = [.. workers];

    /// <summary>Pauses workers, also before the host has started. Handlers that are running finish, and their records are committed.</summary>
    /// <param name="group">The group with which the workers were added.</param>
    /// <param name="topic">A topic of the worker; null for all workers of the group.</param>
    /// <exception cref="ArgumentException">There is no such worker.</exception>
    public void Pause(string group, string? topic = null) => Array.ForEach(Find(group, topic), static worker => worker.Set(isPaused: true));

    /// <summary>Ends the pause of <see cref="Pause"/>.</summary>
    /// <inheritdoc cref="Pause"/>
    public void Resume(string group, string? topic = null) =>
        Array.ForEach(Find(group, topic), static worker => worker.Set(isPaused: false));

    /// <summary>Returns whether <see cref="Pause"/> holds all of these workers.</summary>
    /// <inheritdoc cref="Pause"/>
    public bool IsPaused(string group, string? topic = null) => Array.TrueForAll(Find(group, topic), static worker => worker.IsPaused);

    private WorkerSwitch[] Find(string group, string? topic) =>
        Array.FindAll(workers, worker => worker.Group == group && (topic is null || worker.Topics.Contains(topic))) is [_, ..] found
            ? found
            : throw new ArgumentException(
                $"there is no worker of group '{group}'{(topic is null ? "" : $" for topic '{topic}'")}, only: {string.Join(", ", workers.Select(static worker => $"{worker.Group} ({string.Join(", ", worker.Topics)})"))}",
                nameof(group)
            );
}

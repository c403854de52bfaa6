namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents whether the application has paused a worker, see <see cref="KafkaWorkers"/>. Thread-safe.</summary>
internal sealed class WorkerSwitch(string group, IReadOnlyList<string> topics)
{
    private bool isPaused;

    /// <summary>Occurs after <see cref="IsPaused"/> has changed.</summary>
    public event Action? Changed;

    public string Group => group;

    public IReadOnlyList<string> Topics => topics;

    public bool IsPaused => Volatile.Read(ref isPaused);

    public void Set(bool isPaused)
    {
        if (Interlocked.Exchange(ref this.isPaused, isPaused) != isPaused)
            Changed?.Invoke();
    }
}

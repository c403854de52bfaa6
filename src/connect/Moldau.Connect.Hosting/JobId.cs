using System.Globalization;

namespace Moldau.Connect.Hosting;

/// <summary>Identifies what the group assigns to a worker: a connector, or one of its tasks.</summary>
/// <param name="Connector">The name of the connector.</param>
/// <param name="Task">The number of the task; -1 for the connector itself.</param>
internal readonly record struct JobId(string Connector, int Task = -1)
{
    /// <summary>Gets whether this is a task.</summary>
    public bool IsTask => Task >= 0;

    /// <summary>Reads <c>NAME-NUMBER</c>, as the keys of the internal topics name a task. Returns null for other text.</summary>
    public static JobId? ParseTask(string text) =>
        text.LastIndexOf('-') is > 0 and var dash
        && int.TryParse(text.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int task)
            ? new JobId(text[..dash], task)
            : null;

    /// <summary>Returns the name in keys and client ids.</summary>
    public string ToKey() => IsTask ? string.Create(CultureInfo.InvariantCulture, $"{Connector}-{Task}") : Connector;

    /// <inheritdoc/>
    public override string ToString() => IsTask ? $"task {ToKey()}" : $"connector {Connector}";
}

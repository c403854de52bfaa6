using System.Collections.Concurrent;
using System.Threading.Channels;
using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Tests;

/// <summary>Holds what the tasks of a <see cref="ScriptedSource"/> are to do, and what they have seen.</summary>
internal sealed class SourceScript
{
    public static readonly Dictionary<string, object?> Partition = new() { ["table"] = "t", ["db"] = "d" };

    public Channel<Func<IReadOnlyList<SourceRecord>>> Polls { get; } = Channel.CreateUnbounded<Func<IReadOnlyList<SourceRecord>>>();

    /// <summary>Gets the offset from which each instance has started, or 0.</summary>
    public ConcurrentQueue<long> Starts { get; } = [];

    public TaskCompletionSource Polled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentQueue<long> Commits { get; } = [];

    /// <summary>Gets the tables of each snapshot that a task has accepted.</summary>
    public ConcurrentQueue<string> Snapshots { get; } = [];

    /// <summary>Gets or sets what a start waits for.</summary>
    public Task Started { get; set; } = Task.CompletedTask;

    public Action<ConnectConfig, ISourceTaskContext> OnStart { get; set; } = static (_, _) => { };

    public Action<IConnectorContext> OnValidate { get; set; } = static _ => { };

    public Func<Task> OnDispose { get; set; } = static () => Task.CompletedTask;

    public static Dictionary<string, object?> At(long offset) => new() { ["n"] = offset };

    public static SourceRecord Record(long offset, string value, string topic = "out") =>
        new(Partition, At(offset), topic) { ValueSchema = Schema.String, Value = value };

    public void Return(params SourceRecord[] records) => Polls.Writer.TryWrite(() => records);

    public void Throw(Exception failure) => Polls.Writer.TryWrite(() => throw failure);
}

internal sealed class ScriptedSource(SourceScript script) : SourceConnector
{
    public override ConfigDef Config { get; } =
        new ConfigDef()
            .Define("login", ConfigType.Password, null, "A secret.")
            .Define("database.url", ConfigType.String, null, "An address.");

    public override SourceTask CreateTask() => new Scripted(script);

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    )
    {
        script.OnValidate(context);
        return new([]);
    }

    private sealed class Scripted(SourceScript script) : SourceTask
    {
        public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
        {
            script.Starts.Enqueue((long?)(await context.ReadOffsetAsync(SourceScript.Partition, cancellation))?["n"] ?? 0);
            script.OnStart(config, context);
            await script.Started.WaitAsync(cancellation);
        }

        public override ValueTask RequestSnapshotAsync(SnapshotRequest request, CancellationToken cancellation)
        {
            if (request.Tables.Contains("other"))
                throw new ConfigException("tables", "'other' is not captured");
            script.Snapshots.Enqueue(string.Join(' ', request.Tables));
            return default;
        }

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
        {
            script.Polled.TrySetResult();
            return (await script.Polls.Reader.ReadAsync(cancellation))();
        }

        public override ValueTask CommitAsync(IReadOnlyList<SourcePosition> committed, CancellationToken cancellation)
        {
            script.Commits.Enqueue((long)committed.Single().Offset!["n"]!);
            return default;
        }

        public override async ValueTask DisposeAsync()
        {
            await script.OnDispose();
            await base.DisposeAsync();
        }
    }
}

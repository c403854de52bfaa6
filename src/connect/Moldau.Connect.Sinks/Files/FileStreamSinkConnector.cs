using System.Text;
using Microsoft.Win32.SafeHandles;
using Moldau.Connect.Java;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Files;

/// <summary>Kafka's sink for tutorials: it appends the text of each value to a file, as a line.</summary>
internal sealed class FileStreamSinkConnector : SinkConnector
{
    private static readonly ConfigDef Keys = new ConfigDef().Require(
        "file",
        ConfigType.String,
        "The file, within the worker's allowed paths."
    );

    public override ConfigDef Config => Keys;

    public override SinkTask CreateTask() => new LineWriter();

    // Several tasks would write over each other's lines.
    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(ConnectConfig config, int tasksMax) =>
        [config.Originals];

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) => FileAccessChecks.Validate(config, context);

    private sealed class LineWriter : SinkTask
    {
        private SafeFileHandle? file;
        private string path = "";

        public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
        {
            path = context.AllowedPath(config.GetString("file"));
            FileAccessChecks.Guard(() =>
                file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete)
            );
            return default;
        }

        public override ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
        {
            byte[] lines = Encoding.UTF8.GetBytes(string.Concat(records.Select(static record => JavaText.Of(record.Value) + "\n")));
            FileAccessChecks.Guard(() => RandomAccess.Write(file!, lines, RandomAccess.GetLength(file!)));
            return default;
        }

        public override ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
            IReadOnlyDictionary<TopicPartition, long> offsets,
            CancellationToken cancellation
        )
        {
            FileAccessChecks.Guard(() => DiskFlush.File(file!, path));
            return new(offsets);
        }

        public override ValueTask DisposeAsync()
        {
            file?.Dispose();
            return base.DisposeAsync();
        }
    }
}

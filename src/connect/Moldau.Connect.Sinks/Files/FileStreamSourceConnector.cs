using System.Text;
using Microsoft.Win32.SafeHandles;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Sinks.Files;

/// <summary>Kafka's source for tutorials: it follows a file, and sends each complete line as a string. Its offsets are those of Kafka's.</summary>
internal sealed class FileStreamSourceConnector : SourceConnector
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("file", ConfigType.String, "The file, in UTF-8 and within the worker's allowed paths.")
        .Require("topic", ConfigType.String, "The topic.")
        .Define("batch.size", ConfigType.Int, "2000", "The most lines in one poll.", ConfigDef.Between(1));

    public override ConfigDef Config => Keys;

    public override SourceTask CreateTask() => new LineReader();

    public override bool? SupportsExactlyOnce(ConnectConfig config) => true;

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) => FileAccessChecks.Validate(config, context);

    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyList<SourcePosition> offsets,
        CancellationToken cancellation
    ) =>
        offsets.All(static entry =>
            entry.Offset is null || (entry.Partition.ContainsKey("filename") && entry.Offset.GetValueOrDefault("position") is long and >= 0)
        )
            ? new(true)
            : throw new ConnectException("a partition needs the key 'filename', and an offset the key 'position' with a number of bytes");

    private sealed record SourceSettings(string File, string Topic, int BatchSize);

    private sealed class LineReader : SourceTask
    {
        private const int LineBytesMax = 8 << 20;

        private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

        private byte[] buffer = new byte[256 << 10];
        private Dictionary<string, object?> partition = [];
        private SourceSettings settings = null!;
        private TimeProvider time = null!;
        private SafeFileHandle? file;
        private long position;

        public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
        {
            settings = new(config.GetString("file"), config.GetString("topic"), config.GetInt("batch.size"));
            time = context.Time;
            partition = new() { ["filename"] = settings.File };
            position = (await context.ReadOffsetAsync(partition, cancellation))?.GetValueOrDefault("position") as long? ?? 0;
            string path = context.AllowedPath(settings.File);
            FileAccessChecks.Guard(() => file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete));
        }

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
        {
            List<SourceRecord> records = [];
            FileAccessChecks.Guard(() => Read(records));
            if (records.Count == 0)
                await Task.Delay(Pause, time, cancellation);
            return records;
        }

        public override ValueTask DisposeAsync()
        {
            file?.Dispose();
            return base.DisposeAsync();
        }

        private void Read(List<SourceRecord> records)
        {
            if (RandomAccess.GetLength(file!) < position)
                throw new ConnectException(
                    $"{settings.File} is shorter than the {position} bytes that were read: stop the connector, and reset its offsets"
                );
            ReadOnlySpan<byte> rest = buffer.AsSpan(0, RandomAccess.Read(file!, buffer, position));
            while (records.Count < settings.BatchSize)
            {
                int end = rest.IndexOfAny("\r\n"u8);
                // A carriage return at the end may be the first half of a line's end.
                if (end < 0 || rest[end..] is [(byte)'\r'])
                    break;
                int start = position == 0 && rest.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0;
                int next = end + (rest[end..].StartsWith("\r\n"u8) ? 2 : 1);
                position += next;
                records.Add(
                    new(partition, new Dictionary<string, object?> { ["position"] = position }, settings.Topic)
                    {
                        ValueSchema = Schema.String,
                        Value = Encoding.UTF8.GetString(rest[start..end]),
                        TimestampMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
                    }
                );
                rest = rest[next..];
            }
            if (rest.Length == buffer.Length)
                buffer =
                    buffer.Length < LineBytesMax
                        ? new byte[2 * buffer.Length]
                        : throw new ConnectException($"the line at byte {position} has more than {LineBytesMax} bytes");
        }
    }
}

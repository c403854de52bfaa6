using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Checkpoints;

/// <summary>Represents a partition's <c>leader-epoch-checkpoint</c>: version (0), count, and lines of <c>epoch startOffset</c>.</summary>
public static class LeaderEpochCheckpointFile
{
    public const string Name = "leader-epoch-checkpoint";

    /// <summary>Replaces the file. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, string directory, EpochStart[] epochs) =>
        AtomicFile.Write(files, directory, Name, Format(epochs));

    /// <summary>Returns the content of the file.</summary>
    public static string Format(EpochStart[] epochs)
    {
        var text = new StringBuilder(8 + epochs.Length * 12);
        text.Append(CultureInfo.InvariantCulture, $"0\n{epochs.Length}\n");
        foreach (EpochStart entry in epochs)
            text.Append(CultureInfo.InvariantCulture, $"{entry.Epoch.Value} {entry.StartOffset}\n");
        return text.ToString();
    }

    /// <summary>Reads the file. Returns no epochs if it is absent.</summary>
    /// <exception cref="CheckpointException">The file is damaged.</exception>
    public static EpochStart[] Read(IFileSystem files, string directory) =>
        Parse(Path.Join(directory, Name), AtomicFile.Read(files, directory, Name, Limits.CheckpointBytesMax));

    /// <summary>Reads the file. Returns null and the problem if it is damaged.</summary>
    public static EpochStart[]? Read(IFileSystem files, string directory, out string? problem) =>
        CheckpointException.Catch(() => Read(files, directory), out problem);

    /// <summary>Parses the content of a file.</summary>
    /// <exception cref="CheckpointException">The content is damaged.</exception>
    public static EpochStart[] Parse(string path, string? text)
    {
        if (string.IsNullOrEmpty(text))
            return [];
        var lines = new CheckpointLines(path, text);
        int count = lines.Header();
        if (count > Limits.LeaderEpochsMax)
            throw new CheckpointException(path, $"{count} epochs");
        var epochs = new List<EpochStart>();
        for (int i = 0; i < count; i++)
        {
            string line = lines.Next();
            int space = line.IndexOf(' ', StringComparison.Ordinal);
            if (
                space < 0
                || !int.TryParse(line.AsSpan(0, space), NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
                || !long.TryParse(line.AsSpan(space + 1), NumberStyles.None, CultureInfo.InvariantCulture, out long start)
            )
                throw lines.Malformed(line);
            epochs.Add(new EpochStart((LeaderEpoch)epoch, start));
        }

        lines.End();
        return [.. epochs];
    }
}

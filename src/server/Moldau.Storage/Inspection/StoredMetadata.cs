using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Inspection;

/// <summary>Reads the records in the metadata log of a node: those of the newest snapshot, and what was appended after it.</summary>
public static class StoredMetadata
{
    /// <summary>Passes the records to an action, in order. Returns false if the log cannot be read completely.</summary>
    public static bool TryRead(IFileSystem files, string folder, Action<IMessage> apply)
    {
        try
        {
            IReadOnlyList<string> names = files.ListFiles(folder);
            long from = 0;
            if (DataFileNames.OfKind(names, DataFileKind.MetadataSnapshot).Max(StringComparer.Ordinal) is { } snapshot)
            {
                from = DataFileNames.BaseOffset(snapshot) ?? 0;
                if (!TryRead(files, Path.Join(folder, snapshot), 0, apply, mayBeTorn: false))
                    return false;
            }

            string[] segments = [.. names.Where(static name => name.EndsWith(".log", StringComparison.Ordinal))];
            // An incomplete batch at the end was not committed.
            return Array.TrueForAll(segments, name =>
                TryRead(files, Path.Join(folder, name), from, apply, mayBeTorn: name == segments[^1])
            );
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool TryRead(IFileSystem files, string path, long from, Action<IMessage> apply, bool mayBeTorn)
    {
        using var reader = new SegmentReader(files, path, verify: true);
        while (reader.MoveNext())
        {
            if (reader.Damage is not null)
                return false;
            if (reader.Current!.Header.IsControl || reader.Current.Header.LastOffset.Value < from)
                continue;
            foreach (InspectedRecord record in reader.ReadRecords())
            {
                if (record.Offset >= from && RecordFraming.ReadMetadata(record.Value ?? [], out _) is { } message)
                    apply(message);
            }

            if (reader.Damage is not null)
                return false;
        }

        return reader.Damage is null || mayBeTorn;
    }
}

using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Places;
using Moldau.Tables.Working;

namespace Moldau.Tables.Catalogs;

/// <summary>
/// Keeps the metadata in the layout of Iceberg's Hadoop catalog: <c>metadata/vN.metadata.json</c> with the highest N is current, and
/// <c>version-hint.text</c> tells readers where to begin their search. A commit is a conditional put of the next number. One caller at a time.
/// </summary>
internal sealed class FolderCatalog(WorkerContext context, TableFolder folder) : ICatalog
{
    private const string Prefix = "metadata/v",
        Hint = "metadata/version-hint.text";

    private const int UnzippedBytesMax = 256 * 1024 * 1024;

    private TableMetadata? known;

    public async Task<TableMetadata?> LoadAsync(CancellationToken cancellation)
    {
        List<(long Version, string Key)> versions = await ListAsync(cancellation);
        if (versions is not [.., var (version, key)])
            return null;
        if (version != known?.Version)
        {
            byte[] file = await folder.GetAsync(key, cancellation);
            known = await context.ComputeAsync(() => new TableMetadata(JsonAccess.ParseObject(Unzip(file)), version));
        }
        if (!folder.Location.IsSameAs(Location.Find(known.Location)))
            throw new TableException(
                TableFailure.Table,
                $"the table at {folder.Location} says that it is at {known.Location}: it was moved or copied"
            );
        // A writer may have died before its hint, or have written an old one late.
        if (
            !context.IsReadOnly
            && known.Property(Checkpoint.Key) is not null
            && !(await folder.FindAsync(Hint, cancellation) ?? []).SequenceEqual(HintOf(version))
        )
            await WriteHintAsync(version, cancellation);
        return known;
    }

    public async Task CreateAsync(IcebergType schema, IReadOnlyDictionary<string, string> properties, CancellationToken cancellation)
    {
        await foreach (string key in folder.ListAsync("metadata/", cancellation))
        {
            if (key.EndsWith(".metadata.json", StringComparison.Ordinal) && VersionOf(key) is null)
                throw new TableException(TableFailure.Table, $"{folder.Location} holds a table of another catalog: choose another folder");
        }
        byte[] random = new byte[16];
        context.Scheduler.FillRandom(random);
        JsonObject json = MetadataFile.Create(
            new Guid(random),
            folder.Location.ToString(),
            schema,
            properties,
            context.Now.ToUnixTimeMilliseconds()
        );
        await folder.RepeatAsync("", () => folder.PutIfAbsentAsync(KeyOf(1), json.ToUtf8(), cancellation), cancellation);
    }

    public async Task<TableMetadata?> CommitAsync(TableMetadata planned, MetadataChange change, CancellationToken cancellation)
    {
        long version = planned.Version + 1;
        (TableMetadata next, byte[] file) = await context.ComputeAsync(() =>
        {
            JsonObject json = MetadataFile.Apply(
                planned,
                change,
                folder.PathOf(KeyOf(planned.Version)),
                context.Now.ToUnixTimeMilliseconds()
            );
            return (new TableMetadata(json, version), json.ToUtf8());
        });
        // A larger file could not be read again, not even to expire its snapshots.
        if (file.Length > TableFolder.FileBytesMax)
            throw new TableException(
                TableFailure.Table,
                $"the metadata of {folder.Location} would exceed {TableFolder.FileBytesMax} bytes with {next.Snapshots.Count} snapshots: "
                    + "lower history.expire.max-snapshot-age-ms, or raise the commit interval"
            );
        if (!await folder.PutIfAbsentAsync(KeyOf(version), file, cancellation))
            return null;
        // The number is free again if it is so old that it was deleted.
        List<(long Version, string Key)> versions = await ListAsync(cancellation);
        if (versions is not [.., var last] || last.Version != version)
            return null;
        await WriteHintAsync(version, cancellation);
        if (!string.Equals(next.Property("write.metadata.delete-after-commit.enabled"), "false", StringComparison.OrdinalIgnoreCase))
            await folder.DeleteAsync(versions.SkipLast(MetadataFile.VersionsKept(next) + 1).Select(static old => old.Key), cancellation);
        return known = next;
    }

    private static string KeyOf(long version) => $"{Prefix}{version}.metadata.json";

    private static byte[] HintOf(long version) => Encoding.ASCII.GetBytes(version.ToString());

    private static long? VersionOf(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal)
        && key[Prefix.Length..].Split('.', 2) is [var number, "metadata.json" or "gz.metadata.json"]
        && long.TryParse(number, NumberStyles.None, null, out long version)
            ? version
            : null;

    private static byte[] Unzip(byte[] file)
    {
        if (file is not [0x1F, 0x8B, ..])
            return file;
        using var zip = new GZipStream(new MemoryStream(file), CompressionMode.Decompress);
        using var plain = new MemoryStream();
        byte[] part = new byte[64 * 1024];
        for (int count; plain.Length < UnzippedBytesMax && (count = zip.Read(part)) > 0; )
            plain.Write(part, 0, count);
        return plain.ToArray();
    }

    private async Task WriteHintAsync(long version, CancellationToken cancellation)
    {
        // Hadoop's local file system keeps a checksum beside each file that it writes, and refuses a file that differs.
        if (folder.Location.Scheme == "file")
            await folder.DeleteAsync(["metadata/.version-hint.text.crc"], cancellation);
        await folder.PutAsync(Hint, HintOf(version), cancellation);
    }

    private Task<List<(long Version, string Key)>> ListAsync(CancellationToken cancellation) =>
        folder.RepeatAsync(
            Prefix,
            async () =>
            {
                List<(long Version, string Key)> versions = [];
                await foreach (string key in folder.ListAsync(Prefix, cancellation))
                {
                    if (VersionOf(key) is { } version)
                        versions.Add((version, key));
                }
                return versions.OrderBy(static each => each.Version).ToList();
            },
            cancellation
        );
}

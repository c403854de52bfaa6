using System.Text;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Parquet;
using Moldau.Tables.Upkeep;

namespace Moldau.Tables.Lake;

/// <summary>Reads and writes files of position deletes, and holds the rows that they delete. One caller at a time.</summary>
internal sealed class PositionDeletes(LakeTable lake)
{
    private const int GroupRowsMax = 256 * 1024;

    // The ids are reserved in Iceberg's specification.
    private static readonly IcebergType Schema = IcebergType.StructOf([
        new(2147483546, "file_path", new(TypeKind.String, []), IsRequired: true),
        new(2147483545, "pos", new(TypeKind.Long, []), IsRequired: true),
    ]);

    private static readonly TableLeaf[] Leaves = TableLeaf.AllOf(Schema);

    private readonly Dictionary<string, RowSet> deleted = [];
    private readonly HashSet<string> known = [];

    /// <summary>Adds files to a snapshot that delete rows: one for each partition.</summary>
    public static async Task WriteAsync(
        LakeTable lake,
        SnapshotDraft draft,
        IEnumerable<KeyValuePair<LiveFile, RowSet>> rows,
        CancellationToken cancellation
    )
    {
        foreach (
            var partition in rows.Where(static each => each.Value.Count > 0).GroupBy(static each => (each.Key.Spec!, each.Key.Partition))
        )
        {
            (var parquet, string key) = (new ParquetWriter(Schema), draft.NewDataKey());
            await lake.Context.ComputeAsync(() =>
            {
                foreach ((LiveFile file, RowSet positions) in partition.OrderBy(static each => each.Key.Path, StringComparer.Ordinal))
                {
                    foreach (long[] some in positions.Positions().Chunk(GroupRowsMax))
                        parquet.AddRowGroup(some.Length, (leaf, values) => Fill(leaf, values, file.Path, some));
                }
                draft.Add(
                    partition.Key.Item1,
                    ManifestEntry.Of(lake.Folder.PathOf(key), parquet.Finish(), partition.Key.Partition, FileContent.PositionDeletes)
                );
            });
            await lake.Folder.PutAsync(key, parquet.Take(), cancellation);
            await draft.SpillAsync(cancellation);
        }
    }

    /// <summary>Returns the deleted rows of a file; null if it has none.</summary>
    public RowSet? Of(LiveFile file) => deleted.GetValueOrDefault(file.Path);

    /// <summary>Reads the files that are new since the last call, and returns those that it cannot read.</summary>
    public async Task<List<UnmergeableException>> RefreshAsync(List<LiveFile> files, List<LiveFile> data, CancellationToken cancellation)
    {
        // A rollback brings rows back.
        if (!known.IsSubsetOf(files.Select(static file => file.Path)))
        {
            known.Clear();
            deleted.Clear();
        }
        Dictionary<string, long> rows = data.DistinctBy(static file => file.Path)
            .ToDictionary(static file => file.Path, static file => file.Rows);
        List<UnmergeableException> failures = [];
        foreach (LiveFile file in files.Where(file => !known.Contains(file.Path)))
        {
            try
            {
                await ReadAsync(await SourceFile.OpenAsync(lake, file, cancellation), rows, cancellation);
                known.Add(file.Path);
            }
            catch (UnmergeableException e)
            {
                failures.Add(e);
            }
        }
        return failures;
    }

    private static void Fill(TableLeaf leaf, LeafValues values, string path, long[] positions)
    {
        values.Clear();
        LeafValues.Extend(values.Definitions, positions.Length).Clear();
        LeafValues.Extend(values.Repetitions, positions.Length).Clear();
        byte[] text = Encoding.UTF8.GetBytes(path);
        if (leaf.HasBytes)
            LeafValues.Extend(values.Values, positions.Length).Fill(Column.RangeOf(values.Keep(text), text.Length));
        else
            values.Values.AddRange(positions);
    }

    private async Task ReadAsync(SourceFile source, Dictionary<string, long> rows, CancellationToken cancellation)
    {
        (var paths, var positions, var reader) = (new LeafValues(), new LeafValues(), new ChunkReader());
        foreach (StoredRowGroup stored in source.RowGroups)
        {
            LoadedRowGroup group = await source.LoadAsync(stored, cancellation);
            await lake.Context.ComputeAsync(() =>
                source.Blame(() =>
                {
                    paths.Clear();
                    positions.Clear();
                    group.Append(Leaves[0], reader, paths);
                    group.Append(Leaves[1], reader, positions);
                    RowSet? set = null;
                    for (int i = 0; i < stored.Rows; i++)
                    {
                        if (i == 0 || paths.Values[i] != paths.Values[i - 1])
                            set = SetOf(Encoding.UTF8.GetString(paths.BytesOf(paths.Values[i])), rows);
                        set?.Add(positions.Values[i]);
                    }
                })
            );
        }
    }

    private RowSet? SetOf(string path, Dictionary<string, long> rows) =>
        deleted.GetValueOrDefault(path) ?? (rows.TryGetValue(path, out long count) ? deleted[path] = new RowSet(count) : null);
}

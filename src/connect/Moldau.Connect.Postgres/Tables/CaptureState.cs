using System.Buffers.Text;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a table or partition that holds rows of a captured table.</summary>
/// <param name="File">The number of its file, or 0 if that is not known.</param>
/// <param name="Memberships">The tokens of <see cref="Publication.MembershipsOf"/>.</param>
internal sealed record StoreRecord(long Oid, long File, string[] Memberships)
{
    /// <summary>Gets the <see cref="Table.Toast"/> that it had with that file.</summary>
    public long Toast { get; init; }

    /// <summary>Gets the moment of the last survey that saw the file, once a survey has found another one.</summary>
    public XidHorizon? Surveyed { get; init; }

    /// <summary>Gets whether no survey has seen the file, because it is the empty one with which the store was created.</summary>
    public bool IsNew { get; init; }

    /// <summary>Gets whether it is new only to its topic, which therefore has none of its rows but those that the stream has sent.</summary>
    public bool HasJoined { get; init; }

    /// <summary>Gets the transaction of the stream's last truncation since the file was recorded, or 0.</summary>
    public long TruncatedXid { get; init; }

    /// <summary>Gets the stream's first change since that truncation, or since the creation of a new store; null if it has had none.</summary>
    public FirstChange? Refill { get; init; }

    /// <summary>Gets whether the stream has had all changes since a moment at which the store was empty, unless it was unlogged.</summary>
    [JsonIgnore]
    public bool WasEmptied => IsNew || TruncatedXid != 0;
}

/// <summary>Represents the first change of a store that was empty.</summary>
/// <param name="IsSplit">Whether its transaction has altered the store and then changed it again, so that it may have used two files.</param>
internal sealed record FirstChange(uint Xid, long Lsn, bool IsSplit = false)
{
    /// <summary>Returns whether it is certain to belong to another transaction than an id, which may be that of a subtransaction.</summary>
    /// <remarks>A subtransaction has a higher id than its parent.</remarks>
    public bool IsAfter(long xid) => unchecked((int)(Xid - (uint)xid)) > 0;
}

/// <summary>Represents the columns of a table that has masked or excluded ones, as they were while none of those was missing.</summary>
/// <param name="Known">The names of all columns.</param>
/// <param name="Hidden">The masked and excluded columns.</param>
internal sealed record TrustedColumns(string[] Known, ColumnName[] Hidden);

/// <summary>Represents what the connector knows of the table behind one name, and therefore of one topic. Causes are sentences.</summary>
internal sealed record TableRecord(long Oid)
{
    /// <summary>Gets the LSN from which the stream has had the changes of this table; for one that is gone, when it went.</summary>
    public long Since { get; init; }

    /// <summary>Gets the stores, or null while the changes of the table do not reach its topic.</summary>
    public StoreRecord[]? Stores { get; init; }

    /// <summary>Gets whether no captured table has this name now. The record stays, because the topic does.</summary>
    public bool IsGone { get; init; }

    /// <summary>Gets whether the topic may have records of this name.</summary>
    public bool HasRecords { get; init; }

    /// <summary>Gets why rows have to be read, or null if none have.</summary>
    public string? Unread { get; init; }

    /// <summary>Gets the OIDs of the partitions that have to be read, or null for all rows.</summary>
    public long[]? UnreadStores { get; init; }

    /// <summary>Gets whether a user has stopped the snapshot of the unread rows.</summary>
    public bool IsDeclined { get; init; }

    /// <summary>Gets why the topic may have rows that the table has not, or null. No snapshot can remove them.</summary>
    public string? Stale { get; init; }

    /// <summary>Gets why a record has lacked a value, or null.</summary>
    public string? Damage { get; init; }

    /// <summary>Gets the modes and replica identities with which that has happened. Once they change, the table is read again.</summary>
    public string? DamagedWith { get; init; }

    /// <summary>Gets why columns are withheld, or null.</summary>
    public string? Withheld { get; init; }

    public TrustedColumns? Guard { get; init; }

    /// <summary>Gets the key as the stream has last had it, for a table whose replica identity does not tell.</summary>
    public string[]? Key { get; init; }
}

/// <summary>Represents an incremental snapshot of one table.</summary>
internal sealed record ReadRequest(string Table)
{
    /// <summary>Gets whether a user has asked for it. Otherwise it fills a gap.</summary>
    public bool IsAsked { get; init; }

    /// <summary>Gets whether its end also clears <see cref="TableRecord.Stale"/>.</summary>
    public bool AcceptsGap { get; init; }

    /// <summary>Gets the SQL expression that rows have to satisfy, or null.</summary>
    public string? Condition { get; init; }

    /// <summary>Gets the column by which rows are read before their key, or null.</summary>
    public string? SurrogateKey { get; init; }

    /// <summary>Gets how far it has come, or null before the first chunk.</summary>
    public ReadProgress? Progress { get; init; }
}

/// <summary>Represents how far an incremental snapshot has come. Values are PostgreSQL's texts.</summary>
/// <param name="Order">What the rows are ordered by. If that changes, the snapshot begins again.</param>
/// <param name="After">The values of the last row that is done.</param>
/// <param name="Last">The values of the last row that existed at the beginning. Later rows are in the stream.</param>
internal sealed record ReadProgress(string Order, string[] After, string[] Last);

/// <summary>Represents the publication as the last survey has found it.</summary>
internal sealed record PublicationRecord(string Name, long Oid, long ChangedXid, string Options, Operations Sent);

/// <summary>Represents what a connector remembers besides its place in the WAL.</summary>
/// <param name="Tables">The tables, by their names.</param>
/// <param name="Reads">The incremental snapshots, in their order.</param>
/// <param name="SignalOffsets">The next offset in each partition of the topic of signals, by <c>TOPIC-PARTITION</c>.</param>
internal sealed record CaptureState(
    ImmutableDictionary<string, TableRecord> Tables,
    ImmutableList<ReadRequest> Reads,
    ImmutableDictionary<string, long> SignalOffsets
)
{
    public static CaptureState Empty { get; } = new([], [], []);

    /// <summary>Gets the <see cref="Survey.NextXid"/> of the last survey.</summary>
    public long CheckedXid { get; init; }

    /// <summary>Gets the <see cref="Survey.Horizon"/> of the last survey.</summary>
    public XidHorizon? Surveyed { get; init; }

    public PublicationRecord? Publication { get; init; }

    /// <summary>Gets the revision of the configuration for which the tables' <see cref="TableRecord.Guard"/> holds.</summary>
    public long? ConfigRevision { get; init; }

    /// <summary>Gets whether a signal has paused the incremental snapshots.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets whether a snapshot of all tables begins once the slot's older changes have been sent.</summary>
    public bool IsSnapshotPending { get; init; }
}

/// <summary>Holds a state with its form in an offset: JSON, compressed because every offset has it and a database can have many tables.</summary>
internal sealed class StoredState(CaptureState state)
{
    private const int JsonBytesMax = 64 << 20;

    public CaptureState State => state;

    /// <summary>Gets the text. It is made only for the few positions that are stored.</summary>
    public string Text => field ??= Encode(state);

    /// <exception cref="ConnectException">The text is not one that <see cref="Text"/> has returned.</exception>
    public static StoredState Parse(string text)
    {
        try
        {
            using BrotliStream compressed = new(new MemoryStream(Base64Url.DecodeFromChars(text)), CompressionMode.Decompress);
            using MemoryStream json = new();
            byte[] buffer = new byte[16 * 1024];
            while (json.Length < JsonBytesMax && compressed.Read(buffer) is > 0 and var count)
                json.Write(buffer, 0, count);
            return new(JsonSerializer.Deserialize(json.ToArray(), StateJson.Default.CaptureState) ?? throw new JsonException());
        }
        catch (Exception invalid) when (invalid is FormatException or InvalidDataException or InvalidOperationException or JsonException)
        {
            throw new ConnectException(
                "'tables' of the offset is damaged. Without that entry, all captured tables count as read.",
                invalid
            );
        }
    }

    private static string Encode(CaptureState state)
    {
        using MemoryStream bytes = new();
        using (BrotliStream compressed = new(bytes, CompressionLevel.Optimal))
            JsonSerializer.Serialize(compressed, state, StateJson.Default.CaptureState);
        return Base64Url.EncodeToString(bytes.ToArray());
    }
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(CaptureState))]
internal sealed partial class StateJson : JsonSerializerContext;

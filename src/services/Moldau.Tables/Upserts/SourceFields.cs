using System.Buffers;
using System.Globalization;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Upserts;

/// <summary>Reads the table, the time and the log position of a change from the <c>source</c> of Debezium's event.</summary>
/// <param name="find">Returns the column of a field of <c>source</c>, or null.</param>
/// <param name="eventTime">The column of the time at which the connector has read the change.</param>
internal sealed class SourceFields(Func<string, Column?> find, Column? eventTime)
{
    // In the order of Debezium's connectors, which the decoder of JSON tries first.
    private static readonly string[] Names =
    [
        "name",
        "ts_ms",
        "db",
        "schema",
        "table",
        "lsn",
        "server_id",
        "gtid",
        "file",
        "pos",
        "row",
        "scn",
        "change_lsn",
        "commit_lsn",
        "event_serial_no",
    ];

    private readonly Column? name = find("name"),
        time = find("ts_ms"),
        database = find("db"),
        schema = find("schema"),
        table = find("table"),
        lsn = find("lsn"),
        server = find("server_id"),
        gtid = find("gtid"),
        file = find("file"),
        position = find("pos"),
        row = find("row"),
        scn = find("scn"),
        changeLsn = find("change_lsn"),
        commitLsn = find("commit_lsn"),
        serial = find("event_serial_no");

    private readonly ArrayBufferWriter<byte> text = new();
    private ChangeSource? source;

    /// <summary>Returns the shape of <c>source</c> in JSON without a schema.</summary>
    public static JsonShape NewShape() =>
        new(
            TypeKind.Struct,
            [
                .. Names.Select(static each =>
                    new JsonShape(
                        each is "ts_ms" or "lsn" or "server_id" or "pos" or "row" or "event_serial_no" ? TypeKind.Long : TypeKind.String
                    ).Named(each)
                ),
            ]
        );

    public static bool Includes(string field) => Names.Contains(field);

    public static ReadOnlySpan<byte> TextAt(Column? column, int slot) =>
        column?.Kind == TypeKind.String && column.Has(slot) ? Column.Slice(column.Data, column[column.Count - 1]) : default;

    /// <summary>Returns the order of a record with what its latest event says.</summary>
    public ChangeOrder AddTo(in ChangeOrder order, int slot)
    {
        // Snapshots of MySQL have the time 0, which would put their rows before every truncation.
        long? ms = NumberAt(time, slot) is > 0 and var own ? own : NumberAt(eventTime, slot);
        (long? at, long? step) = PositionAt(slot);
        return order with
        {
            SourceTime = ms is >= 0 and < long.MaxValue / 1000 ? ms * 1000 : null,
            SourcePosition = at,
            SourceStep = step,
            Source = SourceAt(slot),
        };
    }

    private static long? NumberAt(Column? column, int slot) =>
        column?.Has(slot) != true ? null
        : column.Kind is TypeKind.Int or TypeKind.Long ? column[column.Count - 1]
        : long.TryParse(TextAt(column, slot), out long number) ? number
        : null;

    private (long? Position, long? Step) PositionAt(int slot)
    {
        if ((NumberAt(lsn, slot) ?? NumberAt(scn, slot)) is { } number)
            return (number, null);
        // MySQL has a position in a numbered file.
        ReadOnlySpan<byte> log = TextAt(file, slot);
        if (int.TryParse(log[(log.LastIndexOf((byte)'.') + 1)..], out int part))
            return (((long)part << 40) + NumberAt(position, slot), NumberAt(row, slot));
        // SQL Server's LSN is FILE:BLOCK:SLOT in hexadecimal. A snapshot has only that of a commit.
        log = TextAt(changeLsn, slot) is { IsEmpty: false } change ? change : TextAt(commitLsn, slot);
        return log.Length == 22 && ((Hex(log[..8]) << 32) | Hex(log[9..17])) is >= 0 and var block
            ? (block, (Hex(log[18..]) << 32) + (NumberAt(serial, slot) ?? 0))
            : (null, null);

        static long? Hex(ReadOnlySpan<byte> digits) =>
            uint.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out uint value) ? value : null;
    }

    private ChangeSource? SourceAt(int slot)
    {
        text.ResetWrittenCount();
        if (TextAt(table, slot) is { IsEmpty: false } last)
        {
            foreach (Column? column in (ReadOnlySpan<Column?>)[name, database, schema])
            {
                if (TextAt(column, slot) is not { IsEmpty: false } part)
                    continue;
                text.Write(part);
                text.Write("."u8);
            }
            text.Write(last);
        }
        int split = text.WrittenCount;
        text.Write(TextAt(name, slot));
        // A GTID is SERVER:TRANSACTION.
        if (TextAt(gtid, slot) is var id && id.IndexOf((byte)':') is > 0 and var end)
        {
            text.Write("/"u8);
            text.Write(id[..end]);
        }
        else if (NumberAt(server, slot) is > 0 and long number)
        {
            text.Write("/"u8);
            number.TryFormat(text.GetSpan(20), out int length, default, CultureInfo.InvariantCulture);
            text.Advance(length);
        }
        return source = ChangeSource.Of(text.WrittenSpan[..split], text.WrittenSpan[split..], source);
    }
}

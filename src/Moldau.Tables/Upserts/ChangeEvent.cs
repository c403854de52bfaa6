using System.Text;
using Moldau.Schemas;
using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Upserts;

/// <summary>Specifies what a record does to an upsert table.</summary>
internal enum ChangeKind
{
    Upsert,
    Delete,
    Truncate,
}

/// <summary>Reads what Debezium's events say about a row: in their envelope, or flattened by <c>ExtractNewRecordState</c>.</summary>
internal sealed class ChangeEvent
{
    private static readonly string[] EnvelopeFields = ["before", "after", "source", "op", "ts_ms", "ts_us", "ts_ns", "transaction"],
        ReadFields = ["op", "ts_ms", "lsn", "scn", "file", "pos"];

    private readonly Binding row;
    private readonly Column?[] scratch = [];
    private readonly bool isFlattened;
    private readonly Column? op,
        deleted,
        time,
        envelopeTime,
        position,
        file;

    /// <param name="envelope">The binding around the row; null for a flattened event.</param>
    public ChangeEvent(Binding? envelope, Binding row)
    {
        (this.row, isFlattened) = (row, envelope is null);
        if (envelope is null)
        {
            (op, deleted) = (row.Find("__op")?.Column, row.Find("__deleted")?.Column);
            return;
        }
        Binding? source = envelope.Find("source");
        (op, envelopeTime, time) = (envelope.Find("op")?.Column, envelope.Find("ts_ms")?.Column, source?.Find("ts_ms")?.Column);
        (file, position) = (source?.Find("file")?.Column, source?.Find("pos")?.Column);
        Column? lsn = source?.Find("lsn")?.Column,
            scn = source?.Find("scn")?.Column;
        scratch = [lsn, scn, op, envelopeTime, time, file, position];
    }

    /// <summary>Returns the positions that lead from a value to the fields of the row; none if it is flattened.</summary>
    /// <exception cref="SchemaDataException">The value has no such fields.</exception>
    public static int[] PathToRow(Shape value)
    {
        if (Find(value, "after") is >= 0 and var after)
            return [after];
        // A JSON Schema of what Kafka Connect writes with schemas.enable=true.
        if (Find(value, "payload") is >= 0 and var payload && Find(value.Children[payload], "after") is >= 0 and var inner)
            return [payload, inner];
        return value.IsRecord && !(Find(value, "source") >= 0 && value.Children.Any(static child => child.Name == "op"))
            ? []
            : throw new SchemaDataException("an event of Debezium needs the fields of the row, in 'after' or flattened");

        static int Find(Shape shape, string name) => Array.FindIndex(shape.Children, child => child.Name == name && child.IsRecord);
    }

    /// <summary>Returns the parts of an envelope that are read, and have no column of the table.</summary>
    public static IEnumerable<Shape> ReadPartsOf(Shape envelope) =>
        envelope
            .Children.SelectMany(static child => child.Name == "source" ? child.Children : [child])
            .Where(static part => ReadFields.Contains(part.Name) && part.Kind is TypeKind.Int or TypeKind.Long or TypeKind.String);

    /// <summary>Returns the shape of envelopes in JSON without a schema.</summary>
    public static JsonShape EnvelopeOf(JsonShape row) =>
        new(
            TypeKind.Struct,
            row.Named("after"),
            new JsonShape(TypeKind.Struct, Number("ts_ms"), Number("lsn"), Text("scn"), Text("file"), Number("pos")).Named("source"),
            Text("op"),
            Number("ts_ms")
        );

    /// <summary>Returns whether JSON is an envelope. A flattened row has the columns of its key, which no envelope has.</summary>
    public static bool IsEnvelope(ReadOnlySpan<byte> json)
    {
        (bool hasOp, bool hasAfter, bool hasImage, bool hasOthers) = (false, false, false, false);
        for (var parts = new JsonParts(json); parts.MoveNext(); )
        {
            (string name, bool isObject) = (Encoding.UTF8.GetString(parts.Name), parts.Value[0] == '{');
            if (name == "after" && isObject)
                return true;
            hasOp |= name == "op";
            hasAfter |= name == "after";
            hasImage |= isObject && name is "before" or "source";
            hasOthers |= !EnvelopeFields.Contains(name);
        }
        return hasOthers ? hasOp && hasImage : hasOp || hasAfter;
    }

    /// <summary>Forgets the previous event.</summary>
    public void Begin()
    {
        row.WasOpened = false;
        foreach (Column? column in scratch)
            column?.Truncate(0);
    }

    /// <exception cref="SchemaDataException">The event changes no row, or lacks the row.</exception>
    public ChangeKind KindAt(int slot)
    {
        ReadOnlySpan<byte> operation = TextAt(op, slot);
        if (isFlattened)
        {
            bool isDeleted =
                TextAt(deleted, slot).SequenceEqual("true"u8) || (deleted?.Kind == TypeKind.Boolean && deleted.NumberAt(slot) == 1);
            return isDeleted || operation is [(byte)'d'] || !row.WasOpened ? ChangeKind.Delete : ChangeKind.Upsert;
        }
        return operation switch
        {
            [] or [(byte)'c' or (byte)'r' or (byte)'u'] when row.WasOpened => ChangeKind.Upsert,
            [] or [(byte)'d'] => ChangeKind.Delete,
            [(byte)'t'] => ChangeKind.Truncate,
            _ => throw new SchemaDataException(
                $"the event has the op '{Encoding.UTF8.GetString(operation)}', and is no row in 'after', no delete and no truncation"
            ),
        };
    }

    /// <summary>Returns when the change was made, in microseconds, and its position in the log of the database.</summary>
    public (long? Time, long? Position) SourceAt(int slot)
    {
        if (isFlattened)
            return default;
        // MySQL has a position in a numbered file.
        ReadOnlySpan<byte> name = TextAt(file, slot);
        long? inFile = int.TryParse(name[(name.LastIndexOf((byte)'.') + 1)..], out int number)
            ? ((long)number << 40) + NumberAt(position, slot)
            : null;
        // Snapshots of MySQL have the time 0, which would put their rows before every truncation.
        long? ms = NumberAt(time, slot) is > 0 and var own ? own : NumberAt(envelopeTime, slot);
        return (
            ms is >= 0 and < long.MaxValue / 1000 ? ms * 1000 : null,
            NumberAt(scratch[0], slot) ?? NumberAt(scratch[1], slot) ?? inFile
        );
    }

    private static JsonShape Number(string name) => new(TypeKind.Long) { Name = name };

    private static JsonShape Text(string name) => new(TypeKind.String) { Name = name };

    private static ReadOnlySpan<byte> TextAt(Column? column, int slot) => column?.Kind == TypeKind.String ? column.BytesAt(slot) : default;

    private static long? NumberAt(Column? column, int slot) =>
        column?.Kind != TypeKind.String ? column?.NumberAt(slot)
        : long.TryParse(column.BytesAt(slot), out long number) ? number
        : null;
}

using System.Text;
using Moldau.DataFiles.Columns;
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
    private readonly Binding row;
    private readonly Column[] scratch = [];
    private readonly Column? op,
        deleted;

    /// <param name="envelope">The binding around the row; null for a flattened event.</param>
    public ChangeEvent(EventForm form, Binding? envelope, Binding row)
    {
        (Form, this.row) = (form, row);
        if (envelope is null)
        {
            (op, deleted) = (row.Find("__op")?.Column, row.Find("__deleted")?.Column);
            // The option add.fields copies them. Its ts_ms is that of the envelope.
            Source = new(name => (row.Find("__source_" + name) ?? (name == "ts_ms" ? null : row.Find("__" + name)))?.Column, null);
            return;
        }
        (Binding? source, op, Column? time) = (envelope.Find("source"), envelope.Find("op")?.Column, envelope.Find("ts_ms")?.Column);
        Source = new(name => source?.Find(name)?.Column, time);
        scratch = [.. (source?.Children ?? []).Select(static each => each.Column).Append(op).Append(time).OfType<Column>()];
    }

    public EventForm Form { get; }

    public SourceFields Source { get; }

    /// <summary>Returns the parts of an envelope that are read, and have no column of the table.</summary>
    public static IEnumerable<Shape> ReadPartsOf(Shape envelope) =>
        envelope
            .Children.SelectMany(static child =>
                child.Name == "source" ? child.Children.Where(static part => SourceFields.Includes(part.Name))
                : child.Name is "op" or "ts_ms" ? [child]
                : []
            )
            .Where(static part => part.Kind is TypeKind.Int or TypeKind.Long or TypeKind.String);

    /// <summary>Returns the shape of envelopes in JSON without a schema.</summary>
    public static JsonShape EnvelopeOf(JsonShape row) =>
        new(
            TypeKind.Struct,
            row.Named("after"),
            SourceFields.NewShape().Named("source"),
            new JsonShape(TypeKind.String).Named("op"),
            new JsonShape(TypeKind.Long).Named("ts_ms")
        );

    /// <summary>Forgets the previous event.</summary>
    public void Begin()
    {
        row.WasOpened = false;
        foreach (Column column in scratch)
            column.Truncate(0);
    }

    /// <exception cref="SchemaDataException">The event changes no row, or lacks the row.</exception>
    public ChangeKind KindAt(int slot)
    {
        ReadOnlySpan<byte> operation = SourceFields.TextAt(op, slot);
        if (!EnvelopeTest.IsEnvelope(Form))
        {
            bool isDeleted =
                SourceFields.TextAt(deleted, slot).SequenceEqual("true"u8)
                || (deleted?.Kind == TypeKind.Boolean && deleted.NumberAt(slot) == 1);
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
}

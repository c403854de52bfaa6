using System.Text;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Upserts;

/// <summary>Specifies whether a value is Debezium's envelope or a flattened row. A likely form counts only in a table of that form.</summary>
internal enum EventForm
{
    Row,

    /// <summary>A row with <c>op</c> and an object named like one of the envelope's.</summary>
    LikelyRow,

    Envelope,

    /// <summary>An envelope without <c>op</c>, or with other fields beside the <c>source</c> of a connector, but none of the key.</summary>
    LikelyEnvelope,

    /// <summary>An envelope of MongoDB, whose document is text.</summary>
    Document,
}

/// <summary>Finds the <see cref="EventForm"/> from the fields of a value. A flattened row has the columns of its key, which no envelope has.</summary>
internal struct EnvelopeTest
{
    public const string DocumentProblem =
        "the events of MongoDB have their documents as text, which the mode debezium does not read: flatten them with Debezium's "
        + "ExtractNewDocumentState, or choose the mode append";

    // Each connector writes one of these into its source.
    private static readonly string[] Signatures = ["connector", "ts_ms", "lsn", "scn", "pos", "commit_lsn", "ord"];

    private bool hasOp,
        hasAfter,
        hasImage,
        hasText,
        hasOthers,
        hasMark;

    private enum Kind
    {
        Null,
        Object,
        Text,
        Other,
    }

    public static bool IsEnvelope(EventForm form) => form >= EventForm.Envelope;

    /// <param name="keyFields">The names of the key's fields, as far as they are known.</param>
    public static EventForm Of(ReadOnlySpan<byte> json, string[] keyFields)
    {
        var test = default(EnvelopeTest);
        ReadOnlySpan<byte> source = default;
        for (var parts = new JsonSkimmer(json); parts.MoveNext(); )
        {
            test.Add(parts.Name, KindOf(parts.Value));
            source = parts.Name.SequenceEqual("source"u8) ? parts.Value : source;
        }
        return test.Conclude(test is { hasOp: true, hasOthers: true } && HasAny(source, Signatures) && !HasAny(json, keyFields));

        static bool HasAny(ReadOnlySpan<byte> json, string[] names)
        {
            for (var parts = new JsonParts(json); parts.MoveNext(); )
            {
                if (names.Contains(Encoding.UTF8.GetString(parts.Name)))
                    return true;
            }
            return false;
        }
    }

    public static EventForm Of(Shape value)
    {
        var test = default(EnvelopeTest);
        foreach (Shape field in value.Children)
            test.Add(Encoding.UTF8.GetBytes(field.Name), KindOf(field));
        return test.Conclude(
            value.Children.Any(static f => f.Name == "source" && f.Children.Any(static each => Signatures.Contains(each.Name)))
        );
    }

    /// <summary>Returns the positions that lead from a value to the fields of the row, which are none if it is flattened.</summary>
    /// <param name="known">The form of all values of the shape; null if the shape tells it.</param>
    /// <exception cref="SchemaDataException">The value has no such fields.</exception>
    public static (EventForm Form, int[] Path) Locate(Shape value, EventForm? known = null)
    {
        // A JSON Schema of what Kafka Connect writes with schemas.enable=true.
        if (
            known is null
            && Find(value, "payload") is >= 0 and var payload
            && value.Children.All(static each => each.Name is "schema" or "payload")
            && Locate(value.Children[payload]) is (var inner, [var position])
        )
            return (inner, [payload, position]);
        EventForm form = known ?? Of(value);
        return form == EventForm.Document ? throw new SchemaDataException(DocumentProblem)
            : value.IsRecord && !IsEnvelope(form) ? (form, [])
            : Find(value, "after") is >= 0 and var after ? (form, [after])
            : throw new SchemaDataException("an event of Debezium needs the fields of the row, in 'after' or flattened");

        static int Find(Shape shape, string name) => Array.FindIndex(shape.Children, child => child.Name == name && child.IsRecord);
    }

    /// <summary>Returns the fields that a transformation has added to an envelope.</summary>
    public static IEnumerable<Shape> OthersOf(Shape envelope) =>
        envelope.Children.Where(static field => !IsOwn(Encoding.UTF8.GetBytes(field.Name), KindOf(field)));

    /// <summary>Rescues the fields that a transformation has added to an envelope without a schema.</summary>
    public static void RescueOthers(ReadOnlySpan<byte> json, List<RescuedValue> rescued)
    {
        for (var parts = new JsonParts(json); parts.MoveNext(); )
        {
            if (KindOf(parts.Value) is not Kind.Null and var kind && !IsOwn(parts.Name, kind))
                rescued.Add(RescuedValue.Missed(RescuedValue.Append("event", Encoding.UTF8.GetString(parts.Name)), parts.Value.ToArray()));
        }
    }

    private static Kind KindOf(ReadOnlySpan<byte> json) =>
        json[0] switch
        {
            (byte)'n' => Kind.Null,
            (byte)'{' => Kind.Object,
            (byte)'"' => Kind.Text,
            _ => Kind.Other,
        };

    private static Kind KindOf(Shape field) =>
        field.IsNull || field.IsJson ? Kind.Null
        : field.Kind is TypeKind.Struct or TypeKind.Map ? Kind.Object
        : field.Kind == TypeKind.String ? Kind.Text
        : Kind.Other;

    private static bool IsImage(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("after"u8) || name.SequenceEqual("before"u8) || name.SequenceEqual("source"u8);

    private static bool IsOwn(ReadOnlySpan<byte> name, Kind kind) =>
        IsImage(name) || name.SequenceEqual("transaction"u8) ? kind is Kind.Null or Kind.Object
        : name.SequenceEqual("op"u8) ? kind is Kind.Null or Kind.Text
        : name is [(byte)'t', (byte)'s', (byte)'_', (byte)'m' or (byte)'u' or (byte)'n', (byte)'s'];

    private void Add(ReadOnlySpan<byte> name, Kind kind)
    {
        bool isAfter = name.SequenceEqual("after"u8);
        hasOp |= name.SequenceEqual("op"u8);
        hasAfter |= isAfter;
        hasImage |= kind == Kind.Object && IsImage(name);
        hasText |= (isAfter && kind == Kind.Text) || name.SequenceEqual("updateDescription"u8);
        hasMark |= name.SequenceEqual("__deleted"u8) || name.SequenceEqual("__op"u8);
        hasOthers |= !IsOwn(name, kind);
    }

    private readonly EventForm Conclude(bool isSigned) =>
        this switch
        {
            { hasOthers: false, hasOp: true } => EventForm.Envelope,
            { hasOthers: false, hasAfter: true } => EventForm.LikelyEnvelope,
            { hasMark: true } or { hasOp: false } or { hasImage: false } => EventForm.Row,
            _ when !isSigned => EventForm.LikelyRow,
            _ => hasText ? EventForm.Document : EventForm.LikelyEnvelope,
        };
}

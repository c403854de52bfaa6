using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Columns;

/// <summary>
/// Connects a shape with its column, whose type may be wider. Without a column it drops values, and passes the slot of a struct on to its
/// fields. A valid value that the column cannot hold exactly is rescued; for an invalid one methods throw a <see cref="SchemaDataException"/>.
/// </summary>
internal sealed class Binding
{
    private readonly Column? column;
    private readonly Shape shape;
    private Binding? parent;
    private string rootPointer = "";
    private List<RescuedValue>? rescued;

    public Binding(Column? column, Shape shape, Binding[] children) => (this.column, this.shape, Children) = (column, shape, children);

    /// <summary>Gets a binding for each child of the shape.</summary>
    public Binding[] Children { get; }

    public Column? Column => column;

    /// <summary>Gets whether the table keeps the values, unlike those of an event's envelope.</summary>
    public bool IsKept => rescued is not null;

    /// <summary>Gets or sets whether a struct without a column has had a value.</summary>
    public bool WasOpened { get; set; }

    /// <summary>Makes this the key or the row of a table, whose rescued values go to a list.</summary>
    public void Keep(List<RescuedValue> values, string pointer)
    {
        (rescued, rootPointer) = (values, pointer);
        foreach (Binding child in Children)
        {
            child.parent = this;
            child.Keep(values, pointer);
        }
    }

    /// <summary>Returns the binding of a struct's field; null if there is none.</summary>
    public Binding? Find(string name) => shape.IsRecord ? Array.Find(Children, child => child.shape.Name == name) : null;

    public bool Has(int slot) => column?.Has(slot) ?? true;

    public void SetNull(int slot) => column?.Truncate(slot);

    /// <summary>Sets a boolean, an integer, days or microseconds.</summary>
    public void SetInteger(int slot, long value)
    {
        if (column?.Kind != TypeKind.Double)
            column?.Set(slot, value);
        else if (value is >= -JsonNumber.ExactInDoubleMax and <= JsonNumber.ExactInDoubleMax)
            column.Set(slot, BitConverter.DoubleToInt64Bits(value));
        else
            Rescue(value, isInColumn: false);
    }

    public void SetReal(int slot, double value) =>
        column?.Set(
            slot,
            column.Kind == TypeKind.Float ? BitConverter.SingleToInt32Bits((float)value) : BitConverter.DoubleToInt64Bits(value)
        );

    /// <summary>Sets a time as microseconds, rounded down.</summary>
    public void SetTime(int slot, long units, TimeUnit unit)
    {
        (Int128 micros, long rest) = unit switch
        {
            TimeUnit.Nanos => ((Int128)(units / 1000) - (units % 1000 < 0 ? 1 : 0), units % 1000),
            TimeUnit.Micros => (units, 0),
            _ => (Math.BigMul(units, unit == TimeUnit.Millis ? 1000L : 1_000_000L), 0),
        };
        if (micros == (long)micros)
            SetInteger(slot, (long)micros);
        if (micros != (long)micros || rest != 0)
            Rescue(units, isInColumn: micros == (long)micros);
    }

    /// <summary>Sets a time as microseconds, rounded down.</summary>
    public void SetTime(int slot, long seconds, int nanos)
    {
        Int128 micros = Math.BigMul(seconds, 1_000_000L) + (nanos / 1000);
        SetInteger(slot, micros == (long)micros ? (long)micros : throw Refuse("the time is out of range"));
        if (nanos % 1000 != 0)
            Rescue(Math.BigMul(seconds, 1_000_000_000L) + nanos, isInColumn: true);
    }

    public void SetBytes(int slot, ReadOnlySpan<byte> bytes) => column?.Set(slot, bytes);

    public void SetText(int slot, ReadOnlySpan<byte> text) => column?.Set(slot, Checked(text));

    public void SetText(int slot, string text) => column?.Set(slot, Encoding.UTF8.GetBytes(text));

    public void SetDecimal(int slot, Int128 unscaled)
    {
        if (column is null)
            return;
        int precision = column.Field.Type.Precision;
        if (!Decimals.Fits(unscaled, precision))
            throw Refuse($"the number has more than {precision} digits");
        if (precision <= Decimals.LongDigitsMax)
            column.Set(slot, (long)unscaled);
        else
            column.Set(slot, Decimals.Write(unscaled, Decimals.BytesOf(precision), stackalloc byte[16]));
    }

    /// <inheritdoc cref="Column.Open"/>
    public int Open(int slot)
    {
        WasOpened = true;
        return column?.Open(slot) ?? slot;
    }

    /// <inheritdoc cref="Column.AddElement"/>
    public int AddElement() => column?.AddElement() ?? 0;

    /// <summary>Keeps the current value, as JSON, in the rescue column.</summary>
    /// <param name="isInColumn">Whether its column has it too, rounded or as text.</param>
    public void Rescue(ReadOnlySpan<byte> json, bool isInColumn = false) => Rescue(null, json, isInColumn);

    public void RescueText(ReadOnlySpan<byte> text, bool isInColumn = false) => Rescue(RescuedValue.Quote(Checked(text)), isInColumn);

    /// <summary>Keeps a field of the current struct that has no column, as JSON, in the rescue column.</summary>
    public void RescueField(string name, ReadOnlySpan<byte> json) => Rescue(name, json, isInColumn: false);

    private void Rescue(Int128 number, bool isInColumn) =>
        Rescue(Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture)), isInColumn);

    private void Rescue(string? field, ReadOnlySpan<byte> json, bool isInColumn)
    {
        rescued?.Add(
            new RescuedValue(Of(false), Checked(json).ToArray()) { MissedPath = isInColumn || !JsonParts.HasScalar(json) ? null : Of(true) }
        );

        string Of(bool hasStars) => field is null ? Pointer(hasStars) : RescuedValue.Append(Pointer(hasStars), field);
    }

    // The open lists and maps know the current element, so that decoders need not track a path.
    private string Pointer(bool hasStars)
    {
        if (parent is null)
            return rootPointer;
        if (parent.shape.IsUnion || parent.column is not { Kind: not TypeKind.Struct } around)
            return parent.shape.IsUnion ? parent.Pointer(hasStars) : RescuedValue.Append(parent.Pointer(hasStars), shape.Name);
        int element = (int)around[around.Count - 1] - 1;
        string name =
            hasStars ? "*"
            : around.Children is [{ Kind: TypeKind.String } keys, _] && keys.Has(element) ? Encoding.UTF8.GetString(keys.BytesAt(element))
            : $"{element - around.StartOf(around.Count - 1)}";
        return RescuedValue.Append(parent.Pointer(hasStars), name);
    }

    private ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> text) => Utf8.IsValid(text) ? text : throw Refuse("the text is not valid UTF-8");

    private SchemaDataException Refuse(string reason) => new($"{column?.Field.Name ?? "a field"}: {reason}");
}

using System.Text;
using System.Text.Unicode;
using Moldau.Schemas;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Columns;

/// <summary>
/// Connects a shape with its column, whose type may be wider. Without a column it drops values, and passes the slot of a struct on to its
/// fields. Methods throw a <see cref="SchemaDataException"/> for a value that the column cannot hold.
/// </summary>
internal sealed class Binding(Column? column, Binding[] children)
{
    /// <summary>Gets a binding for each child of the shape.</summary>
    public Binding[] Children => children;

    /// <summary>Gets or sets whether a struct without a column has had a value.</summary>
    public bool WasOpened { get; set; }

    public bool Has(int slot) => column?.Has(slot) ?? true;

    public void SetNull(int slot) => column?.Truncate(slot);

    /// <summary>Sets a boolean, an integer, days or microseconds.</summary>
    public void SetInteger(int slot, long value) =>
        column?.Set(slot, column.Kind == TypeKind.Double ? BitConverter.DoubleToInt64Bits(value) : value);

    public void SetReal(int slot, double value) =>
        column?.Set(
            slot,
            column.Kind == TypeKind.Float ? BitConverter.SingleToInt32Bits((float)value) : BitConverter.DoubleToInt64Bits(value)
        );

    /// <summary>Sets a timestamp from larger units.</summary>
    public void SetMicros(int slot, long units, long microsPerUnit, long micros = 0)
    {
        Int128 total = Math.BigMul(units, microsPerUnit) + micros;
        SetInteger(slot, total == (long)total ? (long)total : throw Refuse("the time is out of range"));
    }

    public void SetBytes(int slot, ReadOnlySpan<byte> bytes) => column?.Set(slot, bytes);

    public void SetText(int slot, ReadOnlySpan<byte> text) =>
        column?.Set(slot, Utf8.IsValid(text) ? text : throw Refuse("the text is not valid UTF-8"));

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

    private SchemaDataException Refuse(string reason) => new($"{column?.Field.Name ?? "a field"}: {reason}");
}

using System.Buffers.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Reads rows in the text format of <c>COPY</c>. The first column is the row's <c>ctid</c>.</summary>
internal sealed class CopyReader(Stream stream) : IAsyncDisposable
{
    private byte[] buffer = new byte[64 * 1024];
    private int start;
    private int end;

    /// <summary>Reads more bytes, and returns false at the end of the table.</summary>
    public async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        do
        {
            if (start > 0)
            {
                buffer.AsSpan(start..end).CopyTo(buffer);
                end -= start;
                start = 0;
            }
            if (end == buffer.Length)
                Array.Resize(ref buffer, (int)Math.Min(buffer.Length * 2L, Array.MaxLength));
            int count = await stream.ReadAsync(buffer.AsMemory(end), cancellation);
            if (count == 0)
                return false;
            end += count;
            // The server sends whole rows, so this ends with a line feed unless the row is still arriving.
        } while (buffer[end - 1] != '\n');
        return true;
    }

    /// <summary>Parses the next row into <paramref name="cells"/>, and returns its size in bytes, or 0 if the buffer has none.</summary>
    public int Read(TableLayout layout, object?[] cells, out long ctid)
    {
        ctid = 0;
        int length = buffer.AsSpan(start..end).IndexOf((byte)'\n') + 1;
        if (length == 0)
            return 0;
        Span<byte> line = buffer.AsSpan(start, length);
        start += length;
        ctid = ParseCtid(NextField(ref line));
        for (int i = 0; i < cells.Length; i++)
        {
            Span<byte> field = NextField(ref line);
            cells[i] = field is [(byte)'\\', (byte)'N'] ? null : layout.Parse(i, Unescape(field));
        }
        return length;
    }

    public ValueTask DisposeAsync() => stream.DisposeAsync();

    private static Span<byte> NextField(scoped ref Span<byte> line)
    {
        int length = line.IndexOfAny((byte)'\t', (byte)'\n');
        Span<byte> field = line[..length];
        line = line[(length + 1)..];
        return field;
    }

    // The text is (block,item).
    private static long ParseCtid(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text[1..], out long block, out int length) && Utf8Parser.TryParse(text[(length + 2)..], out long item, out _)
            ? (block << 16) | item
            : throw new FormatException("COPY has sent no ctid.");

    private static Span<byte> Unescape(Span<byte> field)
    {
        int length = field.IndexOf((byte)'\\');
        if (length < 0)
            return field;
        for (int i = length; i < field.Length; i++)
        {
            byte next = field[i];
            if (next == '\\')
                next = "bfnrtv"u8.IndexOf(field[++i]) is >= 0 and var control ? "\b\f\n\r\t\v"u8[control] : field[i];
            field[length++] = next;
        }
        return field[..length];
    }
}

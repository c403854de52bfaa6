using System.Buffers;

namespace Moldau.Commands.Records;

/// <summary>
/// Splits a stream into lines without decoding them. The last line may lack a line feed. In a stream without any line feed, carriage
/// returns end the lines.
/// </summary>
/// <param name="source">The stream.</param>
/// <param name="lineBytesMax">The maximum length of a line.</param>
/// <param name="keepsReturns">Whether carriage returns belong to the lines. Otherwise one before a line feed is removed.</param>
internal sealed class LineReader(Stream source, int lineBytesMax, bool keepsReturns) : IDisposable
{
    private const int InitialBufferBytes = 64 * 1024;
    private byte[] buffer = ArrayPool<byte>.Shared.Rent(InitialBufferBytes);
    private int start;
    private int end;
    private bool isAtEnd;
    private byte lineEnd = (byte)'\n';

    /// <summary>Gets whether the whole stream is one line, with its line endings.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Gets the number of bytes read from the stream.</summary>
    public long BytesRead { get; private set; }

    /// <summary>
    /// Returns the next line without its line ending; null at the end of the stream. The line is valid until the next call.
    /// </summary>
    /// <exception cref="IOException">The line exceeds the maximum length, or reading fails.</exception>
    public async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(CancellationToken cancellation)
    {
        if (IsWhole)
            return await ReadWholeAsync(cancellation);
        int searched = 0;
        while (true)
        {
            int found = buffer.AsSpan(start + searched, end - start - searched).IndexOf(lineEnd);
            if (found >= 0)
            {
                int length = searched + found,
                    kept = !keepsReturns && length > 0 && buffer[start + length - 1] == '\r' ? length - 1 : length;
                ReadOnlyMemory<byte> line = buffer.AsMemory(start, kept);
                start += length + 1;
                return line;
            }

            searched = end - start;
            if (EndsLinesWithReturns())
            {
                (lineEnd, searched) = ((byte)'\r', 0);
                continue;
            }

            if (isAtEnd)
            {
                ReadOnlyMemory<byte> rest = buffer.AsMemory(start, searched);
                start = end;
                if (searched == 0)
                    return null;
                return rest;
            }

            await FillAsync(cancellation);
        }
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
    }

    private async ValueTask<ReadOnlyMemory<byte>?> ReadWholeAsync(CancellationToken cancellation)
    {
        if (isAtEnd)
            return null;
        while (!isAtEnd)
            await FillAsync(cancellation);
        return buffer.AsMemory(0, end);
    }

    // That is known only when the whole input, or more than a line may have, was read without a line feed.
    private bool EndsLinesWithReturns() =>
        !keepsReturns
        && lineEnd == '\n'
        && end - start == BytesRead
        && (isAtEnd || BytesRead >= lineBytesMax)
        && buffer.AsSpan(start, end - start).Contains((byte)'\r');

    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        if (start > 0)
        {
            buffer.AsSpan(start, end - start).CopyTo(buffer);
            (start, end) = (0, end - start);
        }

        if (end == buffer.Length)
        {
            if (end >= lineBytesMax)
                throw new IOException($"{(IsWhole ? "the input" : "a line")} is longer than {lineBytesMax} bytes");
            byte[] larger = ArrayPool<byte>.Shared.Rent(buffer.Length * 2);
            buffer.AsSpan(0, end).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = larger;
        }

        int count = await source.ReadAsync(buffer.AsMemory(end), cancellation);
        isAtEnd = count == 0;
        end += count;
        BytesRead += count;
    }
}

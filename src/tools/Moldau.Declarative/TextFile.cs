using System.Text;
using System.Text.Unicode;

namespace Moldau.Declarative;

/// <summary>Reads text files in any encoding of Unicode.</summary>
internal static class TextFile
{
    /// <summary>Returns the text of a file that begins with an ASCII character or a byte order mark.</summary>
    /// <param name="file">The content.</param>
    /// <param name="isValid">False if the file is in another encoding. The text then has U+FFFD for the bytes that are not UTF-8.</param>
    public static string Decode(ReadOnlySpan<byte> file, out bool isValid)
    {
        // Zeros show UTF-16 without a mark.
        Encoding? wide = file switch
        {
            [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32,
            [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true),
            [0xFF, 0xFE, ..] or [not 0, 0, ..] => Encoding.Unicode,
            [0xFE, 0xFF, ..] or [0, not 0, ..] => Encoding.BigEndianUnicode,
            _ => null,
        };
        isValid = wide is not null || Utf8.IsValid(file);
        return (wide ?? Encoding.UTF8).GetString(file).TrimStart('\uFEFF');
    }

    /// <summary>Returns the text of a file that a resource refers to.</summary>
    /// <exception cref="ResourceException">The file cannot be read, is too large, or is not Unicode.</exception>
    public static string Read(string path, Place reference)
    {
        string text = Decode(ReadBytes(path, problem => reference.Error($"{path}: {problem}")), out bool isValid);
        return isValid ? text : throw reference.Error($"{path} is not UTF-8. Save it as UTF-8");
    }

    /// <summary>Returns the content of a file, which may be a pipe.</summary>
    /// <exception cref="ResourceException">The file cannot be read, or is too large.</exception>
    public static byte[] ReadBytes(string path, Func<string, ResourceException> error)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return ReadBytes(file, error);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw error(failure is FileNotFoundException or DirectoryNotFoundException ? "no such file" : failure.Message);
        }
    }

    /// <inheritdoc cref="ReadBytes(string, Func{string, ResourceException})"/>
    public static byte[] ReadBytes(Stream source, Func<string, ResourceException> error)
    {
        using var content = new MemoryStream();
        Span<byte> buffer = stackalloc byte[8192];
        while (source.Read(buffer) is > 0 and var read)
        {
            if (content.Length + read > Limits.FileBytes)
                throw error($"the file has more than {Limits.FileBytes >> 20} MiB. Split it");
            content.Write(buffer[..read]);
        }

        return content.ToArray();
    }
}

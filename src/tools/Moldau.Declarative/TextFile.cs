using Moldau.Encodings;

namespace Moldau.Declarative;

/// <summary>Reads the files of resources, up to a limit.</summary>
internal static class TextFile
{
    /// <summary>Returns the text of a file that a resource refers to.</summary>
    /// <exception cref="ResourceException">The file cannot be read, is too large, or is not Unicode.</exception>
    public static string Read(string path, Place reference)
    {
        string text = UnicodeText.Decode(ReadBytes(path, problem => reference.Error($"{path}: {problem}")));
        return UnicodeText.FindProblem(text) is { } damage ? throw reference.Error($"{path}, {damage}") : text;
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

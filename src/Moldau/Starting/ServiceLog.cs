using System.Text;

namespace Moldau.Starting;

/// <summary>
/// Appends text to a file, without a buffer. A full file is renamed to <c>NAME.1</c>, which replaces the one before. Not thread-safe.
/// </summary>
internal sealed class ServiceLog : TextWriter
{
    private const long FileBytesMax = 100_000_000;

    private readonly string path;
    private readonly long bytesMax;
    private FileStream file;

    /// <summary>Opens the file, and creates it and its folder if they are absent.</summary>
    public ServiceLog(string path, long bytesMax = FileBytesMax)
    {
        (this.path, this.bytesMax) = (path, bytesMax);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        file = Open();
    }

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value) => file.Write(Encoding.GetBytes(value ?? ""));

    public override void WriteLine(string? value)
    {
        if (file.Position >= bytesMax)
            Roll();
        Write(value + NewLine);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            file.Dispose();
        base.Dispose(disposing);
    }

    private FileStream Open() => new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    private void Roll()
    {
        try
        {
            if (File.Exists(path))
                File.Move(path, $"{path}.1", overwrite: true);
            FileStream next = Open();
            file.Dispose();
            file = next;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Somebody reads one of the files. The next line tries again.
        }
    }
}

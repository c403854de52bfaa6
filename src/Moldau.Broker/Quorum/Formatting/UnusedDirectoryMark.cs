using Moldau.Storage.Files;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>
/// Represents <c>moldau.unused</c>, an empty file in the metadata directory of an initial voter, from before its first record until its
/// broker registers. The id of such a directory comes from the command line, so an earlier disk may have had it. Methods block.
/// </summary>
internal static class UnusedDirectoryMark
{
    private const string Name = "moldau.unused";

    public static bool Exists(IFileSystem files, string directory) => files.FileExists(Path.Join(directory, Name));

    public static void Write(IFileSystem files, string directory)
    {
        files.Open(Path.Join(directory, Name), FileOpen.CreateEmpty).Dispose();
        files.FlushDirectory(directory);
    }

    public static void Remove(IFileSystem files, string directory)
    {
        files.DeleteFile(Path.Join(directory, Name));
        files.FlushDirectory(directory);
    }
}

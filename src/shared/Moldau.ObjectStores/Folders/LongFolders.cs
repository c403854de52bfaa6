using System.Text;
using Moldau.Protocol;

namespace Moldau.ObjectStores.Folders;

/// <summary>
/// Maps the names of objects to paths. File systems allow 255 bytes for the name of a folder, which a topic with its id can exceed. Such a
/// name is spread over nested folders, of which all but the last end with <see cref="Continued"/>.
/// </summary>
internal static class LongFolders
{
    /// <summary>The end of a folder whose name goes on in the next one. No topic has a plus sign.</summary>
    public const string Continued = OwnObjects.ContinuedSuffix;

    private const int NameBytesMax = 255;
    private const int PieceBytes = 200;

    /// <summary>Returns the path of an object.</summary>
    public static string PathOf(string name)
    {
        string[] parts = name.Split('/');
        return string.Join('/', parts[..^1].Select(Spread).Append(parts[^1]));
    }

    /// <summary>Returns the name of the object at a path.</summary>
    public static string NameOf(string path) => path.Replace(Continued, "", StringComparison.Ordinal);

    /// <summary>Returns a text with which the paths of all names begin that begin with another. Further paths may begin with it.</summary>
    public static string StartOf(string start)
    {
        string folder = FolderWalk.FolderOf(start);
        return PathOf(folder) + Piece(start[folder.Length..]);
    }

    private static string Spread(string folder) =>
        Encoding.UTF8.GetByteCount(folder) > NameBytesMax && Piece(folder) is var first
            ? first + Continued + Spread(folder[first.Length..])
            : folder;

    private static string Piece(string text)
    {
        int bytes = 0;
        return string.Concat(text.EnumerateRunes().TakeWhile(rune => (bytes += rune.Utf8SequenceLength) <= PieceBytes));
    }
}

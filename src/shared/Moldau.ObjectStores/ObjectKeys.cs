using System.Text;
using Moldau.Protocol;

namespace Moldau.ObjectStores;

/// <summary>Checks keys by one rule for all stores, so that a key that works in one works in a folder too, and stays inside it.</summary>
public static class ObjectKeys
{
    /// <summary>The end of the names under which file systems hold unfinished uploads. No key may have it.</summary>
    internal const string UploadSuffix = OwnObjects.UploadSuffix;

    // The limit of S3 and Azure.
    private const int BytesMax = 1024;

    /// <summary>Throws an <see cref="ObjectStoreException"/> unless a key is valid.</summary>
    public static void Check(string key, string address)
    {
        if (FindProblem(key) is { } problem)
        {
            string shown = string.Concat(key.Take(BytesMax).Select(static letter => char.IsControl(letter) ? '?' : letter));
            throw new ObjectStoreException(
                ObjectStoreFailure.Invalid,
                $"'{shown}' cannot be a key in the object store {address}: {problem}"
            );
        }
    }

    /// <summary>Throws an <see cref="ObjectStoreException"/> unless a valid key can begin with a prefix.</summary>
    public static void CheckPrefix(string prefix, string address) => Check(prefix + "x", address);

    /// <summary>Returns why a key is not valid, or null.</summary>
    internal static string? FindProblem(string key)
    {
        if (Encoding.UTF8.GetByteCount(key) > BytesMax)
            return $"it is longer than {BytesMax} bytes";
        if (key.Any(static letter => letter == '\\' || char.IsControl(letter)))
            return "it has a backslash or a control character";
        if (key.EndsWith(UploadSuffix, StringComparison.Ordinal))
            return $"{UploadSuffix} is reserved for unfinished uploads";
        if (key.Contains(Folders.LongFolders.Continued, StringComparison.Ordinal))
            return $"{Folders.LongFolders.Continued} is reserved for folders with long names";
        foreach (Range part in key.AsSpan().Split('/'))
        {
            if (key.AsSpan(part) is "" or "." or "..")
                return "a part between its slashes is empty, '.' or '..'";
        }
        return null;
    }
}

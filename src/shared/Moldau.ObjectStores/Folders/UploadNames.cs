using Moldau.Runtime;

namespace Moldau.ObjectStores.Folders;

/// <summary>Names the files of unfinished uploads. They lie beside their object, so that a rename never leaves its volume.</summary>
internal static class UploadNames
{
    private const int RandomBytes = 8;

    public static string Create(string name, IScheduler scheduler)
    {
        Span<byte> random = stackalloc byte[RandomBytes];
        scheduler.FillRandom(random);
        return $"{name}.{Convert.ToHexStringLower(random)}{ObjectKeys.UploadSuffix}";
    }

    /// <summary>Returns whether a file is an upload of a name, and not of a longer name that begins with it.</summary>
    public static bool IsUploadOf(string file, string name) =>
        file.Length == name.Length + 1 + 2 * RandomBytes + ObjectKeys.UploadSuffix.Length
        && file.StartsWith(name + ".", StringComparison.Ordinal)
        && file.EndsWith(ObjectKeys.UploadSuffix, StringComparison.Ordinal);
}

namespace Moldau.Declarative;

/// <summary>Defines the bounds of resource files.</summary>
internal static class Limits
{
    /// <summary>The size of one file.</summary>
    public const int FileBytes = 16 * 1024 * 1024;

    /// <summary>The size of all files of a run.</summary>
    public const int TotalBytes = 64 * 1024 * 1024;

    /// <summary>The files of a run.</summary>
    public const int Files = 20_000;

    /// <summary>The nesting of folders, lists and mappings.</summary>
    public const int Depth = 32;

    /// <summary>The values of all files. An alias counts for all that it stands for.</summary>
    public const int Values = 2_000_000;

    /// <summary>The characters of all values, counted in the same way.</summary>
    public const long Characters = 2L * TotalBytes;

    /// <summary>The problems that one run reports.</summary>
    public const int Problems = 50;
}

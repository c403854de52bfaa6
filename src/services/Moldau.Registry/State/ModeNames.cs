namespace Moldau.Registry.State;

/// <summary>Lists the modes, which decide what a subject accepts.</summary>
internal static class ModeNames
{
    public const string ReadWrite = "READWRITE";
    public const string ReadOnly = "READONLY";
    public const string ReadOnlyOverride = "READONLY_OVERRIDE";

    /// <summary>Schemas are registered with their ids and versions, which come from another registry, and are not compared.</summary>
    public const string Import = "IMPORT";

    public const string Forward = "FORWARD";

    public static bool IsValid(string mode) => mode is ReadWrite or ReadOnly or ReadOnlyOverride or Import or Forward;
}

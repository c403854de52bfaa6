namespace Moldau.Schemas.Compatibility;

/// <summary>Defines which data a new version of a schema must be able to read, and who must be able to read its data.</summary>
public enum CompatibilityLevel
{
    /// <summary>Everything is allowed.</summary>
    None,

    /// <summary>The new schema reads the data of the latest version: update the consumers first.</summary>
    Backward,

    /// <summary>The new schema reads the data of all versions.</summary>
    BackwardTransitive,

    /// <summary>The latest version reads the data of the new schema: update the producers first.</summary>
    Forward,

    /// <summary>All versions read the data of the new schema.</summary>
    ForwardTransitive,

    /// <summary>The new schema and the latest version read the data of each other.</summary>
    Full,

    /// <summary>The new schema and all versions read the data of each other.</summary>
    FullTransitive,
}

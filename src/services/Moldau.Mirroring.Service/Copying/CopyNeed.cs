namespace Moldau.Mirroring.Service.Copying;

/// <summary>Specifies what a partition needs from its leader at the source.</summary>
internal enum CopyNeed
{
    /// <summary>Nothing for now: it is stopped, or has had an error.</summary>
    Nothing,

    /// <summary>Nothing for a moment, until its position or its records are committed.</summary>
    Soon,

    /// <summary>The range of the log.</summary>
    Range,

    /// <summary>The end of the epoch of the last copied record.</summary>
    Validation,

    /// <summary>Records.</summary>
    Records,
}

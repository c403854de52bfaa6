namespace Moldau.Operations.Permissions;

/// <summary>Defines where the entity of a quota was written, so that advice uses the same notation.</summary>
internal enum QuotaNotation
{
    /// <summary>In the options of a command.</summary>
    Options,

    /// <summary>In a file of <c>moldau apply</c>.</summary>
    File,

    /// <summary>In a form of the console.</summary>
    Form,
}

namespace Moldau.Registry;

/// <summary>Defines what a request does with subjects, or with the whole registry.</summary>
public enum RegistryOperation
{
    /// <summary>Read schemas, compatibility levels and modes.</summary>
    Read,

    /// <summary>Register schemas.</summary>
    Write,

    /// <summary>Delete schemas.</summary>
    Delete,

    /// <summary>Change compatibility levels, modes and contexts.</summary>
    Configure,
}

/// <summary>Represents the permission that something needs.</summary>
/// <param name="Operation">The operation.</param>
/// <param name="Topic">The topic that the subject belongs to; null for the whole registry.</param>
public readonly record struct RegistryPermission(RegistryOperation Operation, string? Topic);

/// <summary>Decides what the sender of a request may do.</summary>
/// <remarks>The answer to a request is final when all questions had a final answer. Otherwise the request can be handled again: it has changed nothing.</remarks>
public interface IRegistryAccess
{
    /// <summary>Returns whether the sender has a permission.</summary>
    bool Allows(RegistryPermission permission);

    /// <summary>Returns a sentence for a sender who lacks a permission.</summary>
    string Explain(RegistryPermission missing);
}

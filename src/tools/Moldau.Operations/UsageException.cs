using System.Diagnostics.CodeAnalysis;

namespace Moldau.Operations;

/// <summary>Thrown for an argument of a command, or a field of a form, that is invalid. The message names it and the expected value.</summary>
[SuppressMessage("Design", "CA1064", Justification = "Caught within the program.")]
internal sealed class UsageException(string message) : Exception(message);

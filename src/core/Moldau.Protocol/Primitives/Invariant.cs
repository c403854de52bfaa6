using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Moldau.Protocol;

/// <summary>
/// Checks that are enabled in production. A broken invariant is a bug and stops the node, so that it cannot continue with wrong state.
/// </summary>
public static class Invariant
{
    /// <summary>Throws <see cref="InvariantViolationException"/> unless <paramref name="condition"/> holds.</summary>
    public static void That(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string? expression = null,
        [CallerFilePath] string? file = null,
        [CallerLineNumber] int line = 0
    )
    {
        if (!condition)
            Fail(expression, file, line);
    }

    [DoesNotReturn]
    private static void Fail(string? expression, string? file, int line) =>
        throw new InvariantViolationException($"invariant broken: {expression} ({Path.GetFileName(file)}:{line})");
}

/// <summary>
/// Thrown when an invariant is broken. Nothing below the composition root catches it; the root ends the process with a non-zero exit code.
/// </summary>
public sealed class InvariantViolationException(string message) : Exception(message);

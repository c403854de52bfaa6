using System.Runtime.CompilerServices;

namespace Moldau.Storage.Tests;

/// <summary>Provides assertions for audits that run millions of times, where those of xUnit take a large part of the time.</summary>
internal static class Check
{
    /// <summary>Asserts equality. xUnit only describes a difference.</summary>
    public static void Equal<T>(T expected, T actual)
        where T : IEquatable<T>
    {
        if (!expected.Equals(actual))
            Assert.Equal(expected, actual);
    }

    /// <summary>Asserts a condition. The message is formatted only if it is false.</summary>
    public static void True(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] ref FailureMessage message)
    {
        if (!condition)
            Assert.Fail(message.ToStringAndClear());
    }

    /// <summary>Builds the message for a condition that is false.</summary>
    [InterpolatedStringHandler]
    internal ref struct FailureMessage
    {
        private DefaultInterpolatedStringHandler text;

        public FailureMessage(int literalLength, int formattedCount, bool condition, out bool isNeeded)
        {
            isNeeded = !condition;
            text = isNeeded ? new DefaultInterpolatedStringHandler(literalLength, formattedCount) : default;
        }

        public void AppendLiteral(string value) => text.AppendLiteral(value);

        public void AppendFormatted<T>(T value) => text.AppendFormatted(value);

        public string ToStringAndClear() => text.ToStringAndClear();
    }
}

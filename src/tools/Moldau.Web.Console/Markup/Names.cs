using System.Globalization;
using System.Text.RegularExpressions;

namespace Moldau.Web.Markup;

/// <summary>Shows names so that two different ones look different. Browsers drop blanks at their ends, and join repeated ones.</summary>
internal static partial class Names
{
    /// <summary>Returns a name with a sign for each character that would not be seen.</summary>
    public static string Shown(string name) =>
        Unseen()
            .Replace(name, static found => found.Value[0] switch
                {
                    ' ' => "␣",
                    < ' ' and var control => $"{(char)(0x2400 + control)}",
                    var other => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)other:X4}"),
                });

    /// <summary>Returns the part of a name that people see and can type.</summary>
    public static string Visible(string name) => Unseen().Replace(name, "");

    [GeneratedRegex(@"\A | \z|(?<= ) |[\s\p{Cc}\p{Cf}-[ ]]")]
    private static partial Regex Unseen();
}

using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Thrown by a form whose checks have warnings that the visitor has not accepted. Nothing has been changed.</summary>
internal sealed class UnacceptedException(IReadOnlyList<string> warnings) : Exception("The change has warnings.")
{
    public IReadOnlyList<string> Warnings => warnings;
}

/// <summary>Shows whom a change would affect, with a button that sends its form again.</summary>
internal static class WarningPage
{
    /// <summary>The field with which a form is carried out without checks.</summary>
    public const string Accepted = "accepted";

    private const string Password = "password";

    /// <summary>Writes the page.</summary>
    /// <param name="html">The page.</param>
    /// <param name="action">The address of the form.</param>
    /// <param name="fields">Its fields.</param>
    /// <param name="warnings">The warnings, as phrases.</param>
    public static void Write(Html html, string action, FormFields fields, IEnumerable<string> warnings)
    {
        PageFrame.Begin(html, "Nothing was changed yet", "");
        foreach (string warning in warnings)
            html.Write($"<p class=\"warning\" role=\"alert\">Warning: {warning}.</p>");
        html.BeginForm(action);
        foreach (string name in fields.Names.Except(["token", Accepted, Password]))
            html.Write($"<input type=\"hidden\" name=\"{name}\" value=\"{fields.Exact(name)}\">");
        // A page may stay in the browser's history.
        if (fields.Names.Contains(Password))
            html.Write(
                $"<label>The new password again <input type=\"password\" name=\"{Password}\" required autocomplete=\"new-password\"></label>"
            );
        html.Write(
            $"""
            <input type="hidden" name="{Accepted}" value="yes">
            <button class="danger">Make the change</button> <a class="button" href="./">Cancel</a></form>
            """
        );
        PageFrame.End(html);
    }
}

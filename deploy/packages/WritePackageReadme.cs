// An MSBuild task that src/Packages.targets compiles, against .NET Standard 2.0.

using System;
using System.IO;
using System.Text.RegularExpressions;
using Microsoft.Build.Framework;
using Microsoft.Build.Utilities;

/// <summary>
/// Copies the README of a project for its package. Relative links lead nowhere on a NuGet feed, so they become absolute if the repository
/// has a URL, and otherwise text that names the file.
/// </summary>
public sealed class WritePackageReadme : Task
{
    // Code is matched too, so that brackets within it are not taken for a link.
    private static readonly Regex CodeOrLink = new Regex(
        @"```[\s\S]*?```|`[^`\n]*`|!?\[(?<text>[^\[\]]*)\]\((?!\w+:)(?<path>[^)#\s]*)(?<anchor>#[^)\s]*)?\)"
    );

    private bool namesFiles;

    /// <summary>Gets or sets the full path of the project's README.</summary>
    [Required]
    public string Source { get; set; }

    /// <summary>Gets or sets the full path of the copy.</summary>
    [Required]
    public string Destination { get; set; }

    /// <summary>Gets or sets the folder of the repository, with a final separator.</summary>
    [Required]
    public string Root { get; set; }

    /// <summary>Gets or sets the URL of the repository on GitHub or GitLab; null if it has none.</summary>
    public string RepositoryUrl { get; set; }

    /// <summary>Gets or sets the commit to which links lead; null for the default branch.</summary>
    public string Revision { get; set; }

    /// <inheritdoc/>
    public override bool Execute()
    {
        string readme = CodeOrLink.Replace(File.ReadAllText(Source), match => match.Groups["text"].Success ? Rewrite(match) : match.Value);
        if (namesFiles)
            readme += "\nPaths in parentheses are files in Moldau's source repository.\n";
        Directory.CreateDirectory(Path.GetDirectoryName(Destination));
        // An unchanged file keeps its time, so that the package stays up to date.
        if (!File.Exists(Destination) || File.ReadAllText(Destination) != readme)
            File.WriteAllText(Destination, readme);
        return true;
    }

    private string Rewrite(Match link)
    {
        string text = link.Groups["text"].Value;
        string path = link.Groups["path"].Value;
        string file = Path.GetFullPath(path.Length == 0 ? Source : Path.Combine(Path.GetDirectoryName(Source), path));
        string inRepository = file.Substring(Root.Length).Replace('\\', '/');
        if (!string.IsNullOrEmpty(RepositoryUrl))
        {
            string repository = Regex.Replace(RepositoryUrl, @"(\.git)?/?$", "");
            return $"[{text}]({repository}/blob/{(string.IsNullOrEmpty(Revision) ? "HEAD" : Revision)}/{inRepository}{link.Groups["anchor"]})";
        }

        if (path.Length == 0)
            return text;
        namesFiles = true;
        return $"{text} (`{inRepository}`)";
    }
}

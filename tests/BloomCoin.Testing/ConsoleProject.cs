namespace BloomCoin.Testing;

/// <summary>The project of a console program outside this repository, as a user of the libraries has it.</summary>
public static class ConsoleProject
{
    /// <summary>Returns the text of the project file, with one item that refers to the libraries.</summary>
    public static string With(string reference) => $"""
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net10.0</TargetFramework>
            <Nullable>enable</Nullable>
            <ImplicitUsings>enable</ImplicitUsings>
            <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
            <NuGetAudit>false</NuGetAudit>
          </PropertyGroup>
          <ItemGroup>
            {reference}
          </ItemGroup>
        </Project>
        """;
}

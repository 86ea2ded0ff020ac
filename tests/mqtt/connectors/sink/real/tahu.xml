<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>skald</groupId>
  <artifactId>tahu</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.eclipse.tahu</groupId>
      <artifactId>tahu-core</artifactId>
      <version>1.0.21</version>
    </dependency>
  </dependencies>
</project>

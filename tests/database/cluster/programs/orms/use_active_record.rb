# ActiveRecord; the argument is the phase: create, migrate or query.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: "cairn")
ActiveRecord::Base.connection.create_database("blog") if ARGV[0] == "create"
ActiveRecord::Base.establish_connection(adapter: "postgresql", database: "blog")
ActiveRecord::Migration.verbose = false
db = ActiveRecord::Base.connection

class User < ActiveRecord::Base
  has_many :posts
end

class Post < ActiveRecord::Base
  belongs_to :user
end

class Extend < ActiveRecord::Migration[6.1]
  def up
    add_column :users, :tags, :string, array: true, default: []
    change_column :posts, :price, :decimal, precision: 10, scale: 2
    rename_column :posts, :name, :title
    add_index :users, "lower(email)", unique: true
    create_table(:drafts) { |t| t.text :body }
    rename_table :drafts, :notes
  end
end

case ARGV[0]
when "create"
  ActiveRecord::Schema.define do
    %w[plpgsql pgcrypto uuid-ossp pg_trgm btree_gin].each { |name| enable_extension name }
    create_table :users, force: :cascade do |t|
      t.string :email, null: false, comment: "login"
      t.jsonb :profile, default: {}
      t.interval :patience
      t.timestamps
    end
    create_table :posts, id: :uuid, force: :cascade do |t|
      t.references :user, foreign_key: true
      t.string :name, index: true
      t.integer :price, default: 0
    end
  end
  User.create!(email: "a@x", patience: 26.hours, posts: [Post.new(name: "one", price: 2)])
when "migrate"
  ActiveRecord::Migrator.new(:up, [Extend.new("Extend", 1)], db.schema_migration).migrate
else
  User.first.then { |user| user.with_lock { user.update!(tags: ["x"], profile: { age: 3 }) } }
  p User.create_or_find_by!(email: "a@x").id
  p User.joins(:posts).group(:email).sum(:price), User.pluck(:tags, :profile, :patience)
  p db.reset_pk_sequence!("users")
  ActiveRecord::SchemaDumper.dump(db)
  db.truncate_tables("posts", "users")
  db.reset!
  p User.count
end
